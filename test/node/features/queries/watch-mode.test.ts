// Under `node --watch`, Node.js posts messages of its own from every worker.
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { expect, test, vi } from 'vitest'
import { defineEntity, startNode } from 'troupe'
import { SqliteThread } from '../../../../node/features/queries/indexes/sqlite/sqlite-thread.ts'

const order = defineEntity('order', {
  state: () => ({ total: 0 }),
  index: ({ total }) => ({ total }),
  on: { place: ({ state }) => ++state.total },
})

test('each statement gets its own result in watch mode', async () => {
  vi.stubEnv('WATCH_REPORT_DEPENDENCIES', '1')
  const thread = new SqliteThread(':memory:')
  const results = await Promise.all([1, 2, 3].map((n) => thread.run({ sql: 'select $1 as n', rows: [[n]] })))
  await thread.close()
  expect(results).toEqual([[{ n: 1 }], [{ n: 2 }], [{ n: 3 }]])
})

test('only an index file of an earlier release is rebuilt', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-queries-'))
  async function placeAndList(key: string) {
    await using node = await startNode({ journal: folder.path })
    await node.entity(order, key).ask('place')
    return (await node.query(order, { timeoutMs: 60_000 })).rows.map((row) => row.key)
  }
  function edit(sql: string) {
    using database = new DatabaseSync(join(folder.path, 'queries.sqlite'))
    return database.prepare(sql).get()
  }
  expect(await placeAndList('a')).toEqual(['a'])
  edit(`delete from ${String(edit('select name from query_tables')!['name'])}`)
  expect(await placeAndList('b')).toEqual(['b'])
  edit('pragma user_version = 0')
  expect(await placeAndList('c')).toEqual(['a', 'b', 'c'])
})
