// Increments keep one schema, child rows follow their parents, and HTTP sources make the requests that APIs need.
import { DuckDBInstance } from '@duckdb/node-api'
import { describeSource } from 'troupe/pipelines'
import { expect, test } from 'vitest'
import { postgresBin, startPostgres } from '../../support/postgres.ts'
import { expectSameInIncrements } from './increments.ts'
import { api, project } from './fixtures.ts'

test.for(['w.db', 'w.duckdb', 'postgres'])(
  'types a column late and replaces children in %s',
  async (path, { skip }) => {
    skip(path === 'postgres' && postgresBin() === undefined)
    await using server = path === 'postgres' ? await startPostgres({ fsync: 'off' }) : undefined
    const local = project()
    const table = { ...(server ? { connector: 'postgres', url: server.url } : { path }), table: 't' }
    const write = (...rows: unknown[][]) =>
      local.write(
        { ...table, mode: 'upsert', key: ['id', 'sku'], parent: ['id'] },
        rows.map(([id, sku, fee = null]) => ({ id, sku, fee })),
      )
    await write([1, 'pen'], [1, 'lamp'], [2, 'pen'], [3, 'pen'])
    await write([1, 'pen', 900], [3, null])
    expect(new Set((await local.read(table)).rows)).toEqual(
      new Set([
        { id: 1, sku: 'pen', fee: 900 },
        { id: 2, sku: 'pen', fee: null },
      ]),
    )
    await expect(write([1, 'pen', 1], [1, 'pen', 2])).rejects.toMatchObject({ code: 'key-invalid' })
    await expect(write([1, 'pen'], [1, 'pen'])).rejects.toMatchObject({ code: 'key-invalid' })
    await expect(write([1, null, 5])).rejects.toMatchObject({ code: 'key-invalid' })
    await expect(write([1, 'pen'], [1, null, 5])).rejects.toMatchObject({ code: 'key-invalid' })
    await local.write(
      { ...table, mode: 'upsert', key: ['id', 'sku'], parent: ['id'], version: 'fee' },
      [1, 2].map((id) => ({ id, sku: 'ink', fee: 5 })),
    )
    expect(new Set((await local.read(table)).rows)).toEqual(
      new Set([
        { id: 1, sku: 'pen', fee: 900 },
        { id: 2, sku: 'ink', fee: 5 },
      ]),
    )
  },
)

test('generated records give the same values however they are divided', () =>
  expectSameInIncrements({ path: 'w.duckdb' }, Number(process.env.TEST_SEED ?? 2), 30))

test('changes no stored value until the sink allows it, and then continues the refused run', async () => {
  const local = project()
  async function load(records: object[], more = {}) {
    local.put('in.json', JSON.stringify(records))
    const run = await local.run({
      tasks: {
        a: { read: { path: 'in.json', cursor: 'id' } },
        b: { inputs: ['a'], sql: 'SELECT due, price AS fee FROM a' },
        c: { inputs: ['b'], write: { path: 'w.db', table: 't', mode: 'append', ...more } },
      },
    })
    return run.fault?.hint
  }
  await load([
    { id: 1, due: '2025-01-01T10:00:00+01:00', price: 'N/A' },
    { id: 2, due: '2025-07-01T10:00:00+02:00' },
  ])
  expect(await load([{ id: 3, due: 'soon', price: 5 }])).toContain('convert: ["due", "fee"]')
  expect(local.sql('w.db', 'SELECT fee FROM t')).toEqual([{ fee: 'N/A' }, { fee: null }])
  expect(await load([], { convert: ['due', 'fee'] })).toBeUndefined()
  expect(local.sql('w.db', 'SELECT * FROM t')).toEqual([
    { due: '2025-01-01T09:00:00Z', fee: null },
    { due: '2025-07-01T08:00:00Z', fee: null },
    { due: 'soon', fee: 5 },
  ])
})

test('sources that share a table keep the text of each other', async () => {
  const records = [
    { a: 'soon', b: 1e-7, c: 'x' },
    { a: '2025-01-01T10:00+02:00', b: true, c: false },
  ]
  const local = project()
  for (const [index, record] of records.entries()) {
    local.put(`${index}.json`, JSON.stringify([record]))
    const write = { path: 'w.db', table: 't', mode: 'append' }
    await local.run({ tasks: { a: { read: { path: `${index}.json` } }, b: { inputs: ['a'], write } } })
  }
  expect(local.sql('w.db', 'SELECT * FROM t')).toEqual([
    { a: 'soon', b: '1e-7', c: 'x' },
    { a: '2025-01-01T10:00+02:00', b: 'true', c: 'false' },
  ])
})

test('keeps the digits of a long number that follows many doubles', async () => {
  const local = project({ 'in.jsonl': `${'{"n":1e-7}\n'.repeat(3000)}{"n":9007199254740993}` })
  expect((await local.read({ path: 'in.jsonl' })).rows.at(-1)).toEqual({ n: '9007199254740993' })
})

test('a known field stays, with its text as written', async () => {
  const local = project({ 'in.json': '[{"id":1,"note":"soon","pull":{},"fee":null}]' })
  const source = { path: 'in.json', cursor: 'id' }
  const { checkpoint } = await local.read(source)
  const record = { id: 2, note: '2025-01-01T10:00:00+02:00', fee: 1 }
  local.put('in.json', JSON.stringify([record]))
  expect((await local.read(source, { checkpoint, drift: 'fail' })).rows).toEqual([{ ...record, pull: null }])
})

test('posts for each parent, and continues at the page that failed', async () => {
  const served: string[] = []
  let refusals = 7
  const url = await api(({ raw, body }, response) => {
    const { after } = JSON.parse(body).variables
    if (after !== null && refusals-- > 0) return void response.writeHead(403, { 'retry-after': '0' })
    served.push(`${raw.method} ${raw.url} ${after}`)
    return { data: [{ n: served.length }], more: after === null ? 'x' : null }
  })
  const local = project()
  const read = {
    connector: 'http',
    url,
    path: 'o/{id}',
    search: { t: [1, 2] },
    body: { variables: { after: null } },
    next: 'more',
    tokenParam: 'variables.after',
  }
  await local.run({
    retry: { attemptsMax: 2, delayMs: 0 },
    tasks: {
      a: { sql: `SELECT 'a/b' AS id` },
      b: { inputs: ['a'], read },
      c: { inputs: ['b'], write: { path: 'out.json' } },
    },
  })
  expect(served).toEqual(['POST /o/a%2Fb?t=1&t=2 null', 'POST /o/a%2Fb?t=1&t=2 x'])
  expect((await local.read({ path: 'out.json' })).rows).toEqual([1, 2].map((n) => ({ n, _parent_id: 'a/b' })))
})

test("shows an API's error without the token", async () => {
  const url = await api(({ raw }, response) => {
    response.statusCode = 403
    return `${raw.headers.authorization} lacks a scope`
  })
  await expect(project().read({ connector: 'http', url, token: 's3cret' })).rejects.toThrow(
    '403: Bearer *** lacks a scope',
  )
})

test('an empty listing removes the children of its parent', async () => {
  let items: object[] = []
  const url = await api(() => items)
  const local = project()
  const write = {
    path: 'w.db',
    table: 't',
    mode: 'upsert',
    key: ['_parent_id', 'sku'],
    parent: ['_parent_id'],
  }
  for (items of [[{ sku: 'pen' }], []]) {
    await local.run({
      tasks: {
        a: { sql: 'SELECT 1 AS id' },
        b: { inputs: ['a'], read: { connector: 'http', url, path: '{id}' } },
        c: { inputs: ['b'], write },
      },
    })
    expect(local.sql('w.db', 'SELECT sku FROM t')).toEqual(items)
  }
})

test('fields that differ only in case keep their columns', async () => {
  const local = project({ 'in.json': '[{"id":1,"ID":2}]' })
  const { checkpoint } = await local.read({ path: 'in.json' }, { isAccumulated: true })
  local.put('in.json', '[{"ID":3}]')
  expect((await local.read({ path: 'in.json' }, { checkpoint, isAccumulated: true })).rows).toEqual([
    { id: null, ID_2: 3 },
  ])
  local.put('in.json', '[{"ID":4,"id":5}]')
  const onlyId = { ...checkpoint, columns: checkpoint.columns!.slice(0, 1) }
  expect((await local.read({ path: 'in.json' }, { checkpoint: onlyId, isAccumulated: true })).rows).toEqual([
    { id: 5, ID_2: 4 },
  ])
})

test('a checkpoint without fields does not move a field to a new column', async () => {
  const local = project({ 'in.json': '[{"ID":1}]' })
  const checkpoint = { ...(await local.read({ path: 'in.json' })).checkpoint, fields: undefined }
  const read = (text: string) => {
    local.put('in.json', text)
    return local.read({ path: 'in.json' }, { checkpoint, isAccumulated: true })
  }
  await expect(read('[{"id":2,"ID":3}]')).rejects.toMatchObject({ code: 'schema-drifted' })
  expect((await read('[{"ID":2,"a":3,"A":4}]')).rows).toEqual([{ ID: 2, a: 3, A_2: 4 }])
})

test('reads the DuckDB types that Parquet lacks, and names a file that it cannot open', async () => {
  const local = project({ 'bad.duckdb': 'text' })
  const instance = await DuckDBInstance.create(local.path('in.duckdb'))
  const connection = await instance.connect()
  await connection.run(
    `CREATE TABLE t AS SELECT INTERVAL 4 MICROSECONDS AS i, [9007199254740993::HUGEINT] AS h, ${2n ** 127n - 1n} AS n;
     CREATE TABLE u (id INT PRIMARY KEY)`,
  )
  connection.closeSync()
  instance.closeSync()
  expect((await local.read({ path: 'in.duckdb', table: 't' })).rows).toEqual([
    { i: '00:00:00.000004', h: ['9007199254740993'], n: String(2n ** 127n - 1n) },
  ])
  expect(await describeSource({ path: local.path('in.duckdb') })).toMatchObject([
    { name: 't' },
    { name: 'u', primaryKey: ['id'] },
  ])
  await expect(local.read({ path: 'bad.duckdb', table: 't' })).rejects.toMatchObject({
    code: 'connector-failed',
  })
})

test.for([
  [5, true],
  [true, 1],
  ['2025-01-01T10:00:00', '2025-01-01T10:00:00+02:00'],
])('a DuckDB column with %j refuses %j', async ([first, second]) => {
  const local = project()
  const write = (value) => local.write({ path: 'w.duckdb', table: 't', mode: 'append' }, [{ value }])
  await write(first)
  await expect(write(second)).rejects.toMatchObject({ code: 'value-invalid' })
})
