// Increments keep one schema, child rows follow their parents, and HTTP sources make the requests that APIs need.
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { postgresBin, startPostgres } from '../../support/postgres.ts'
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
  },
)

test('generated records give the same values however they are divided', async () => {
  const fields = {
    n: fc.constantFrom(null, 900, 1000, 0.25, 1e-7),
    flag: fc.option(fc.boolean()),
    text: fc.constantFrom(null, '007', 'N/A', ''),
    nested: fc.constantFrom(null, [1], { a: 'b' }),
  }
  const increments = fc.array(
    fc.array(fc.record(fields, { requiredKeys: [] }), { minLength: 1, maxLength: 2 }),
    { minLength: 3, maxLength: 3 },
  )
  for (const parts of fc.sample(increments, { seed: Number(process.env.TEST_SEED ?? 1), numRuns: 2 })) {
    const local = project()
    const table = { path: 'w.duckdb', table: 't' }
    const all: object[] = []
    for (const part of parts) {
      const records = part.map((record, index) => ({ id: all.length + index, ...record }))
      all.push(...records)
      local.put('in.json', JSON.stringify(records))
      await local.run({
        tasks: {
          a: { read: { path: 'in.json' } },
          b: { inputs: ['a'], write: { ...table, mode: 'append' } },
        },
      })
    }
    const [stored, given] = [(await local.read(table)).rows, all].map((rows) =>
      rows.map((row) => Object.fromEntries(Object.entries(row).filter(([, value]) => value !== null))),
    )
    expect(stored).toEqual(given)
  }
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
