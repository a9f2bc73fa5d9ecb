// The checks and the effect that a person sees before approval, and the names of tables in databases.
import pg from 'pg'
import { describeSource, querySource } from 'troupe/pipelines'
import { expect, test } from 'vitest'
import { reviewPipeline } from '../../../actors/pipelines/review/review.ts'
import { postgresBin, startPostgres } from '../../support/postgres.ts'
import { project } from './fixtures.ts'

const review = (tasks, environment?) =>
  reviewPipeline({ name: 'p', tasks }, { environment, mask: async () => ({ rows: [] }) })
const tables = {
  orders: {
    sql: `FROM (VALUES (1, 1, 'PAID', 10), (2, 1, 'VOID', 20), (3, 2, 'PAID', 5)) t(id, buyer, status, total)`,
  },
  buyers: { sql: 'FROM (VALUES (1), (2), (3)) t(buyer)' },
  cards: { sql: 'FROM (VALUES (1), (1)) t(buyer)' },
  lines: { sql: 'FROM (VALUES (1, 4), (1, 6), (2, 20)) t(id, price)' },
}

test.for([
  [`SELECT sum(total) FROM buyers JOIN orders USING (buyer) WHERE lower(status) <> 'void' AND total <> 0`],
  [`SELECT sum(price) FROM orders JOIN lines USING (id)`],
  [`FROM orders o WHERE EXISTS (FROM lines l WHERE l.id = o.id AND o.status = 'PAID')`],
  [`FROM orders WHERE status NOT IN ('VOID', 'cancelled')`, /'cancelled'/],
  [`FROM orders WHERE status IS DISTINCT FROM 'void'`, /'void'/],
  [`WITH a AS (FROM orders), b AS (FROM a WHERE status NOT LIKE 'c%') FROM b`, /LIKE 'c%'/],
  [`SELECT sum(CASE WHEN 'paid' = status THEN total END) FROM orders`, /'paid'/],
  [`SELECT sum(o.total) FROM orders o JOIN lines l ON l.id = o.id`, /2 become 3, so sum\(o.total\)/],
  [`WITH j AS (FROM orders JOIN lines USING (id)) SELECT sum(total) FROM j`, /2 become 3, so sum/],
  [`FROM orders LEFT JOIN cards USING (buyer)`, /2 become 4/],
  [`FROM orders JOIN (SELECT 1 AS buyer) USING (buyer)`, /loses 1 of the 3 rows of "orders"/],
])('checks %s', async ([sql, ...expected]) => {
  expect(await review({ ...tables, query: { inputs: Object.keys(tables), sql } })).toMatchObject({
    isSuccess: true,
    warnings: [],
    doubts: expected.map((pattern) => expect.stringMatching(pattern)),
  })
})

test.for([{ mode: 'replace' }, { mode: 'append' }, { mode: 'upsert', key: ['id'] }])(
  'predicts a real run with %j',
  async (options) => {
    const { run, sql, environment } = project()
    const load = (range, age, table = 't') => ({
      rows: { sql: `SELECT range AS id, '${age}' AS age FROM range(${range})` },
      load: { inputs: ['rows'], write: { path: 'w.db', table, ...options } },
    })
    await run({ tasks: load('0, 5', 'old') })
    expect((await review(load('3', 'new', 'missing'), environment)).effect).toContain(
      'adds 3 rows, deletes 0',
    )
    expect((await review(load('3, 9', 'old'), environment)).warnings[0]).toMatch(
      { replace: /deletes its 5/, append: /already has \(2\)/, upsert: /lacks stay .* \(3\)/ }[options.mode],
    )
    const { effect } = await review(load('3, 9', 'new'), environment)
    const [added, updated, deleted] = ['adds', 'updates', 'deletes'].map((verb) =>
      Number(effect.match(`${verb} (\\d+)`)?.[1] ?? 0),
    )
    await run({ tasks: load('3, 9', 'new') })
    expect(sql('w.db', `SELECT count(*) AS total, sum(age = 'old') AS kept FROM t`)).toEqual([
      { total: 5 + added - deleted, kept: 5 - updated - deleted },
    ])
  },
)

test('does not count a stored row with a higher version as updated', async () => {
  const { run, sql, environment } = project()
  const load = (version, age) => ({
    rows: { sql: `SELECT range AS id, ${version} AS v, '${age}' AS age FROM range(5)` },
    load: {
      inputs: ['rows'],
      write: { path: 'w.db', table: 't', mode: 'upsert', key: ['id'], version: 'v' },
    },
  })
  await run({ tasks: load('range', 'old') })
  expect((await review(load(2, 'new'), environment)).effect).toContain('adds 0 rows, updates 3,')
  await run({ tasks: load(2, 'new') })
  expect(sql('w.db', `SELECT id FROM t WHERE age = 'new'`)).toHaveLength(3)
})

test('lists and queries all schemas of DuckDB', async () => {
  const { path } = project()
  const instance = await (await import('@duckdb/node-api')).DuckDBInstance.create(path('a.duckdb'))
  const connection = await instance.connect()
  await connection.run('CREATE SCHEMA b; CREATE TABLE t AS SELECT 1 AS n; CREATE TABLE b.t AS SELECT 2 AS m')
  connection.closeSync()
  instance.closeSync()
  expect((await querySource({ path: path('a.duckdb') }, 'FROM t, b.t')).rows).toEqual([{ n: 1, m: 2 }])
})

test.skipIf(postgresBin() === undefined)(
  'sees all schemas of PostgreSQL, and keeps long names apart',
  async () => {
    await using cleanup = new AsyncDisposableStack()
    const { url } = cleanup.use(await startPostgres())
    const client = cleanup.adopt(new pg.Client(url), (open) => open.end())
    await client.connect()
    await client.query(
      `CREATE SCHEMA b; CREATE TABLE b.t AS SELECT 2 AS n; COMMENT ON COLUMN b.t.n IS 'cents'`,
    )
    const database = { connector: 'postgres', url }
    expect(await describeSource(database)).toMatchObject([{ name: 'b.t', columns: [{ comment: 'cents' }] }])
    expect((await querySource(database, `SELECT n, 'b.t' AS s FROM "b"."t"`)).rows).toEqual([
      { n: 2, s: 'b.t' },
    ])

    const { write } = project()
    const [january, february] = ['январь', 'февраль'].map(
      (month) => `Продажи по регионам и менеджерам за ${month}`,
    )
    const load = (table, row) => write({ ...database, table, mode: 'replace' }, [row])
    await client.query(`CREATE TABLE "${january}" (n int)`)
    for (const n of [0, 1]) await load(january, { n })
    await expect(load(february, { n: 2 })).rejects.toThrow('to the same name')
    expect((await client.query(`TABLE "${january}"`)).rows).toEqual([{ n: 1 }])
    await client.query(`DROP TABLE "${january}"`)
    await load(february, { [january]: 1 })
    await expect(load(february, { [february]: 2 })).rejects.toThrow('column names')

    const runAs = (name, table, n) =>
      project().run({
        name,
        tasks: {
          rows: { sql: `SELECT ${n} AS n` },
          load: { inputs: ['rows'], write: { connection: 'db', table, mode: 'replace' } },
        },
        connections: { db: database },
      })
    await client.query(`DROP TABLE "${january}"`)
    await runAs('first', january, 1)
    // 0.4.0 recorded its loads, but no names.
    await client.query(`DELETE FROM _troupe_loads WHERE id LIKE 'name:%'`)
    expect((await runAs('second', february, 2)).fault.message).toContain(
      'rows of the task default/first/load',
    )
    const { warnings } = await runAs('first', february, 3)
    expect((await client.query(`TABLE ${/kept in (\S+);/.exec(warnings.join())[1]}`)).rows).toEqual([
      { n: '1' },
    ])
    expect(await runAs('first', february, 4)).toMatchObject({ status: 'succeeded', warnings: [] })
  },
)

test.for([
  ['computes them again', 'day,n\nMon,1\nTue,5\n', true, []],
  ['lacks a day', 'day,n\nTue,5\n', true, [/deletes its 2 stored rows/, /^1 stored rows will be lost/]],
  ['has not written them', 'day,n\nMon,1\nTue,5\n', false, [/deletes its 2 stored rows/]],
] as const)('a revision that replaces rows and %s', async ([, text, isDeployed, expected]) => {
  const { run, put, environment } = project({ 'in.csv': 'day,n\nMon,1\nTue,2\n' })
  const tasks = { a: { read: { path: 'in.csv' } }, load: { inputs: ['a'], write: { path: 'out.csv' } } }
  await run({ tasks })
  put('in.csv', text)
  const pipeline = { name: 'p', tasks }
  const { warnings } = await reviewPipeline(pipeline, {
    environment,
    deployed: isDeployed ? pipeline : undefined,
    mask: async () => ({ rows: [] }),
  })
  expect(warnings).toEqual(expected.map((pattern) => expect.stringMatching(pattern)))
})
