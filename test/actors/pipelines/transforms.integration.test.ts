// SQL, JavaScript, checks and redaction on given rows.
import { existsSync, readFileSync } from 'node:fs'
import { stat } from 'node:fs/promises'
import { setTimeout } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { Workspace } from '../../../actors/pipelines/data/workspace.ts'
import { project, transform } from './fixtures.ts'

test('keeps sums exact, and accepts a trailing semicolon and comment', async () => {
  const { rows } = await transform({ sql: 'SELECT sum(n) AS total, NULL AS nothing FROM input; -- all' }, [
    { n: 9007199254740993n },
    { n: 2 },
  ])
  expect(rows).toEqual([{ total: '9007199254740995', nothing: null }])
})

test('limits SQL to one query over its inputs', async () => {
  const { path } = project({ 'other.csv': 'a\n1' })
  expect((await transform({ sql: `FROM '${path('other.csv')}'` }, [{ n: 1 }])).fault?.message).toContain(
    'Permission',
  )
  expect((await transform({ sql: `COPY input TO '${path('copy.csv')}'` }, [{ n: 1 }])).fault?.code).toBe(
    'sql-invalid',
  )
  expect(existsSync(path('copy.csv'))).toBe(false)
})

test('interrupts a query that takes too long', async () => {
  const endless = transform({ sql: 'SELECT sum(hash(range)) FROM range(1000000000000)' }, [{ n: 1 }], {
    timeoutMs: 500,
  })
  await expect(endless).rejects.toMatchObject({ code: 'inspection-expired' })
})

test('leaves threads for file operations while several queries run', async () => {
  const stop = new AbortController()
  await using cleanup = new AsyncDisposableStack()
  const workspaces = [1, 2, 3, 4].map(() =>
    cleanup.use(new Workspace({ signal: stop.signal, memoryMiB: 128 })),
  )
  for (const workspace of workspaces) await workspace.query('SELECT 1')
  const queries = workspaces.map((each) => each.query('SELECT sleep_ms(20000)').catch(() => 'interrupted'))
  await setTimeout(200)
  await stat('.')
  stop.abort()
  expect(new Set(await Promise.all(queries))).toEqual(new Set(['interrupted']))
})

test('maps, drops, splits and rejects rows in JavaScript', async () => {
  const javascript = `function transform(row) {
    if (row.n === 1) throw new Error('bad row')
    return row.n === 2 ? null : [row, { n: 0, host: typeof process }]
  }`
  expect(
    await transform({ javascript, rejectedMax: 1 }, [{ n: 1 }, { n: 2 }, { n: 9007199254740993n }]),
  ).toMatchObject({
    columns: [{ type: 'BIGINT' }, { type: 'VARCHAR' }],
    rows: [{ n: '9007199254740993' }, { n: 0, host: 'undefined' }],
    rejected: [{ reason: 'Error: bad row', row: '{"n":1}' }],
  })
  expect(
    (await transform({ javascript: 'function transform() { for (;;); }' }, [{ n: 1 }])).fault?.code,
  ).toBe('sandbox-time-exceeded')
})

test('gives every reason for which a row fails a check', async () => {
  const rules = [
    { column: 'id', unique: true, notNull: true, max: 5 },
    { column: 'code', pattern: '[A-Z]+', oneOf: ['A'] },
    { sql: 'id <> 7', name: 'seven' },
  ]
  const rows = [{ id: 1, code: 'A' }, { id: 1, code: 'b' }, { id: null }, { id: 7 }]
  const result = await transform({ check: { rules, onFailure: 'reject' } }, rows)
  expect(result).toMatchObject({ status: 'succeeded', rows: [rows[0]] })
  expect(result.rejected.map(({ reason }) => reason)).toEqual([
    'id is repeated; code does not match [A-Z]+; code is not one of A',
    'id is null',
    'id is above 5; seven',
  ])
  expect((await transform({ check: { rules } }, rows)).fault?.code).toBe('rows-rejected')
  expect((await transform({ check: { rowsMin: 5 } }, rows)).fault?.code).toBe('check-failed')
})

test('redacts columns, text, nested values and numbers', async () => {
  const row = {
    id: 1,
    a: 'x',
    b: 'x',
    c: 'x',
    note: 'ask a@example.com',
    doc: { last_name: 'Qwerty' },
    card: 4111111111111111,
  }
  const { rows } = await transform({ redact: { columns: { a: 'hash', b: 'mask', c: 'drop' } } }, [row])
  expect(rows).toEqual([
    {
      id: 1,
      a: expect.stringMatching(/^\w{32}$/),
      b: '[REDACTED]',
      note: 'ask [EMAIL]',
      doc: { last_name: '[NAME]' },
      card: '[CARD]',
    },
  ])
})

test('keeps long nested numbers through a script, redacts keys, and reports escaped formulas', async () => {
  const { run, path } = project({
    'a.jsonl': '{"doc":{"n":12345678901234567890,"jo@example.com":1,"al@example.com":2},"note":"=1"}',
  })
  const tasks = {
    a: { read: { path: 'a.jsonl' } },
    b: { inputs: ['a'], javascript: 'function transform(row) { return row }' },
    c: { inputs: ['b'], redact: { types: ['email' as const] } },
    d: { inputs: ['c'], write: { path: 'out.jsonl' } },
    e: { inputs: ['c'], write: { path: 'out.csv' } },
  }
  expect((await run({ tasks })).warnings).toEqual([
    expect.stringContaining('such as 12345678901234567890, as strings'),
    expect.stringContaining('"note" that a spreadsheet'),
  ])
  expect(readFileSync(path('out.jsonl'), 'utf8')).toContain(
    '{"n":12345678901234567890,"[EMAIL]":1,"[EMAIL]_3":2}',
  )
})

test('computes in a script what JavaScript computes, also with NaN and the infinities', async () => {
  const numbers = [1.5, Infinity, -Infinity, NaN, 1e300, 0]
  const step = (row: any) => ({ x: row.x, plus: row.x + 1, inverse: 1 / Math.abs(row.x), isLarge: row.x > 5 })
  const { rows } = await transform(
    { javascript: `const transform = ${step.toString()}` },
    numbers.map((x) => ({ x })),
  )
  const decoded = rows.map((row) =>
    JSON.parse(JSON.stringify(row), (_, value) =>
      typeof value === 'string' ? Number(value.replace('inf', 'Infinity')) : value,
    ),
  )
  expect(decoded).toEqual(numbers.map((x) => step({ x })))
})

test('rejects what a table cannot hold, instead of changing it', async () => {
  const javascript = `function transform({ n }) {
    return { n, v: ['😀'.slice(0, 1), { a: ['😀'.slice(1)] }, new Map([[1, 2]]), new Date('x'), [1 / 0, 2n ** 70n]][n] }
  }`
  const result = await transform(
    { javascript, rejectedMax: 4 },
    [0, 1, 2, 3, 4].map((n) => ({ n })),
  )
  expect(result.rejected.map(({ reason }) => reason)).toEqual(
    ['surrogate', 'surrogate', 'Map', 'invalid Date'].map((text) => expect.stringContaining(text)),
  )
  expect(result.rows).toEqual([{ n: 4, v: ['Infinity', String(2n ** 70n)] }])
  expect(result.logs).toContainEqual(expect.stringContaining('only as text'))
})

test('a script that returns its row changes nothing', async () => {
  const { run, path } = project()
  const sql = `SELECT * FROM (VALUES
    ('inf'::DOUBLE, 1.10::DECIMAL(9,2), '"12"'::JSON, '😀', 9007199254740993, '\\x00'::BLOB, '2024-01-01'),
    ('-0.0', 0, 'null', '-0', 0, NULL, NULL),
    (0, 0, '[-0.0, null]', 'null', 0, NULL, NULL),
    ('nan', 2.5, '12', 'NaN', -1, '', 'N/A'),
    (5e-324, NULL, '{"a":1.0}', '', NULL, NULL, NULL)) t (f, d, j, s, n, b, day)`
  const tasks = {
    a: { sql },
    b: { inputs: ['a'], javascript: 'const transform = (row) => row' },
    c: { inputs: ['a'], write: { path: 'before.csv' } },
    d: { inputs: ['b'], write: { path: 'after.csv' } },
  }
  expect((await run({ tasks })).fault).toBeUndefined()
  expect(readFileSync(path('after.csv'), 'utf8')).toBe(readFileSync(path('before.csv'), 'utf8'))
})

test('fails a script that joins a long number where it adds the others, and warns of any other use', async () => {
  const rows = [{ n: 5 }, { n: 9007199254740993n }]
  const compute = (code: string) =>
    transform({ javascript: `const transform = (r) => ({ m: ${code} })` }, rows)
  for (const code of ['r.n + 1', '0.5 + r.n', 'r.n + r.n'])
    expect((await compute(code)).fault).toMatchObject({
      code: 'script-failed',
      message: expect.stringContaining('joined digits'),
    })
  expect((await compute('r.n * 2')).logs).toContainEqual(expect.stringContaining('other operators round'))
  expect((await compute('BigInt(r.n) + 1n')).rows).toEqual([{ m: 6 }, { m: '9007199254740994' }])
  expect((await compute('"0" + r.n')).rows).toEqual([{ m: '05' }, { m: '09007199254740993' }])
})

test('a computed -0 or null does not change the type of a column', async () => {
  const { run, path } = project()
  const sql = `FROM (VALUES (0, 'null'::JSON, 'null'::JSON), (1, '{"a":"x"}', NULL)) t (n, j, k)`
  const tasks = {
    a: { sql },
    b: { inputs: ['a'], javascript: 'const transform = (r) => ({ n: -r.n, j: r.j && r.j.a, k: r.k })' },
    c: { inputs: ['b'], sql: 'SELECT *, typeof(n) AS type FROM b' },
    d: { inputs: ['c'], write: { path: 'out.csv' } },
  }
  expect((await run({ tasks })).warnings).toEqual([])
  expect(readFileSync(path('out.csv'), 'utf8')).toBe('n,j,k,type\n0,,null,BIGINT\n-1,x,,BIGINT\n')
})

test('rejects the JavaScript values that JSON would drop or turn into plain objects', async () => {
  const kinds = [
    'Function',
    'Symbol',
    'Uint8Array',
    'ArrayBuffer',
    'Map Iterator',
    'RegExp',
    'Error',
    'circular',
  ]
  const javascript = `function transform(row) {
    return { v: [''.trim, [Symbol()], new Uint8Array(1), new ArrayBuffer(1), new Map().keys(), /a/, new TypeError(), row.self = row][row.n] }
  }`
  const { rejected } = await transform(
    { javascript, rejectedMax: 8 },
    kinds.map((_, n) => ({ n })),
  )
  expect(rejected.map(({ reason }) => reason)).toEqual(kinds.map((kind) => expect.stringContaining(kind)))
})
