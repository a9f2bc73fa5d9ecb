// The index file gives way to one in memory when it cannot grow.
import { mkdtempDisposableSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { SqliteFile } from '../../../../node/features/queries/indexes/sqlite/sqlite-file.ts'

test('starts again in memory, and leaves no values in the file', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-index-'))
  const path = join(folder.path, 'queries.sqlite')
  const file = new SqliteFile(path)
  const run = (sql: string) => file.run({ sql, rows: [[]] })
  const fill = () => run('create table rows as select zeroblob(100000) as value')
  run('pragma max_page_count = 3')
  expect(fill).toThrow('disk is full')
  fill()
  expect(run('select length(value) as bytes from rows')).toEqual([{ bytes: 100_000 }])
  expect(statSync(path).size).toBe(0)
  file.close()
})
