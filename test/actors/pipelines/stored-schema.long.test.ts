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

test('ClickHouse stores a double exactly', async ({ skip }) => {
  await using server = await servers.clickhouse()
  skip(server === undefined)
  const local = project()
  const table = { connector: 'clickhouse', ...server!.connection, table: 'doubles' }
  const rows = [1.118, 0, null, 1e-7].map((value) => ({ value }))
  await local.write({ ...table, mode: 'append' }, rows)
  expect((await local.read(table)).rows).toEqual(rows)
})

test.for(['duckdb', 'sqlite', 'postgres', 'mysql', 'clickhouse'] as const)(
  'generated records give the same values in %s however they are divided',
  async (connector, { skip }) => {
    const isFile = connector === 'duckdb' || connector === 'sqlite'
    await using server = isFile ? undefined : await servers[connector]()
    skip(!isFile && server === undefined)
    const target = { connector, ...(server?.connection ?? { path: `w.${connector}` }) }
    const first = Number(process.env.TEST_SEED ?? 1)
    for (let run = 0; run < Number(process.env.TEST_RUNS ?? 3); run++)
      await expectSameInIncrements(target, first + run, 50)
  },
)
