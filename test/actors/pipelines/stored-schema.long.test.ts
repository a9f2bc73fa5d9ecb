// Late column types and child rows in the servers that the shorter test leaves out.
import { expect, test } from 'vitest'
import { project } from './fixtures.ts'
import { expectSameInIncrements } from './increments.ts'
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

test.for(['clickhouse', 'mysql'] as const)(
  'replaces the children of all but outdated parents in %s',
  async (connector, { skip }) => {
    await using server = await servers[connector]()
    skip(server === undefined)
    const local = project()
    const table = { connector, ...server!.connection, table: 't' }
    const rowsOf = (...rows: unknown[][]) => rows.map(([id, sku, v]) => ({ id, sku, v }))
    const sink = { ...table, mode: 'upsert', key: ['id', 'sku'], parent: ['id'], version: 'v' }
    await local.write(sink, rowsOf([1, 'pen', 5], [1, 'ink', 5], [2, 'pen', 5], [3, 'pen', 5], [4, 'pen', 5]))
    await local.write(sink, rowsOf([1, 'pen', 6], [2, null, 6], [3, 'ink', 4]))
    expect(new Set((await local.read(table)).rows)).toEqual(
      new Set(rowsOf([1, 'pen', 6], [3, 'pen', 5], [4, 'pen', 5])),
    )
  },
)

test('generated records give the same values in three databases when each is an increment', async ({
  skip,
}) => {
  await using server = await servers.postgres()
  skip(server === undefined)
  await expectSameInIncrements(
    [{ connector: 'postgres', ...server!.connection }, { path: 'w.duckdb' }, { path: 'w.db' }],
    1,
  )
})
