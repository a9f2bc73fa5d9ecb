// A column of nulls gets its type later in the servers that the shorter test leaves out.
import { expect, test } from 'vitest'
import { project } from './fixtures.ts'
import { servers } from './servers.ts'

test.for(['clickhouse', 'mysql'] as const)('types a column late in %s', async (connector, { skip }) => {
  await using server = await servers[connector]()
  skip(server === undefined)
  const local = project()
  const table = { connector, ...server!.connection, table: 't' }
  const rows = [
    { id: 1, fee: null },
    { id: 2, fee: 900 },
  ]
  for (const row of rows) await local.write({ ...table, mode: 'upsert', key: ['id'] }, [row])
  expect(new Set((await local.read(table)).rows)).toEqual(new Set(rows))
})
