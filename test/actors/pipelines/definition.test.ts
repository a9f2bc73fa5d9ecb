// Validation of definitions, variables and decisions about the graph.
import { validatePipeline } from 'troupe/pipelines'
import { expect, test } from 'vitest'
import { criticalPath } from '../../../actors/pipelines/definition/graph.ts'
import { jsonSchema } from '../../../actors/pipelines/definition/schema.ts'
import { substituteSql } from '../../../actors/pipelines/definition/variables.ts'
import { findAnomalies } from '../../../actors/pipelines/orchestration/anomalies.ts'
import { project } from './fixtures.ts'

test.each([
  ['{ inputs: [b], sql: FROM b }', 'cycle: b → b'],
  ['{ inputs: [c], sql: FROM c }', 'no task "c"'],
  ['{ input: [a], sql: FROM a }', 'Unknown key'],
  ['{ inputs: [a] }', 'exactly one of'],
  ['{ inputs: [a], sql: SELECT amont FROM a }', 'amont'],
  ['{ inputs: [a], sql: SELECT FROM WHERE }', 'syntax error'],
  ['{ sql: FROM a }', 'does not exist'],
  ['{ sql: "SELECT ${params.x}" }', 'has no value'],
  ['{ inputs: [a], check: { rules: [{ column: x, min: 0 }] } }', 'no column "x"'],
  ['{ inputs: [a], redact: { columns: { mail: hash } } }', 'no column "mail"'],
  ['{ inputs: [a], write: { path: a.db, table: t, mode: upsert } }', 'needs "key"'],
  ['{ inputs: [a], write: { path: out.csv } }', 'only the new rows'],
  ['{ read: { path: a.csv, delimter: x } }', 'no option "delimter"'],
  ['{ read: { path: missing.csv } }', 'no file'],
])('reports %s with its line', async (task, message) => {
  const { environment } = project({ 'a.csv': 'id,amount\n1,2' })
  const { isValid, issues } = await validatePipeline(
    `name: p\ntasks:\n  b: ${task}\n  a: { read: { path: a.csv, cursor: id } }`,
    { environment },
  )
  expect({ isValid, issues }).toMatchObject({
    isValid: false,
    issues: [{ line: 3, message: expect.stringContaining(message) }],
  })
})

test.each([
  [' \n', 'empty'],
  ['```yaml\nname: p\ntasks: { a: { waitMs: 0 } }\n```', 'code fence'],
  ['name:\u00A0p\ntasks: { a: { waitMs: 0 } }', 'no-break space'],
  ['name: p\ntasks:\n\u00A0\u00A0a: { waitMs: 0 }', 'no-break space'],
])('names the cause in %j', async (text, cause) => {
  expect((await validatePipeline(text)).issues[0]?.message).toContain(cause)
})

test.each([
  '',
  '[',
  'a: &a [*a]',
  'name: ../p\ntasks: { a: { waitMs: 0 } }',
  'name: p\nschedule: { cron: often }\ntasks: { a: { waitMs: 0 } }',
])('refuses %j', async (text) => {
  expect(await validatePipeline(text)).toMatchObject({ isValid: false, pipeline: undefined })
})

test.each([
  ['0 0 30 2 *', [{ severity: 'warning', line: 2, message: expect.stringContaining('never') }]],
  ['0 0 29 2 *', []],
])('the schedule %s has the issues %j', async (cron, issues) => {
  expect(
    await validatePipeline(`name: p\nschedule: { cron: ${cron} }\ntasks: { a: { waitMs: 0 } }`),
  ).toMatchObject({ isValid: true, issues })
})

test('publishes the current schema', async () => {
  const published = await import('../../../actors/pipelines/assets/pipeline.schema.json', {
    with: { type: 'json' },
  })
  expect(published.default, 'regenerate it with "troupe pipeline schema"').toEqual(jsonSchema())
})

test('substitutes variables in SQL only as literals', () => {
  const variables = { 'params.a': "x' OR 1 --", 'params.n': -1 }
  expect(substituteSql("a = ${params.a}, '${params.n}', 1-${params.n} -- it's ${params.a}", variables)).toBe(
    "a = 'x'' OR 1 --', '-1', 1-(-1) -- it's ${params.a}",
  )
  for (const sql of ["'%${params.a}%'", '"${params.a}"', '$$ ${params.a} $$'])
    expect(() => substituteSql(sql, variables)).toThrow('inside quoted text')
})

test('finds the critical path', () => {
  const tasks = { a: {}, b: { after: ['a'] }, c: {}, d: { inputs: ['b', 'c'] }, e: {} }
  expect(criticalPath({ name: 'p', tasks }, (name) => ({ a: 3, b: 3, c: 5, d: 1, e: 6 })[name]!)).toEqual([
    'a',
    'b',
    'd',
  ])
})

test('reports unusual volume and duration, but not a recurring pattern', () => {
  const run = (rowsRead: number, endedMs = 5000): any => ({
    status: 'succeeded',
    rowsRead,
    startedMs: 0,
    endedMs,
  })
  const history = [1000, 1040, 980, 100, 1010, 990, 105].map((rows) => run(rows))
  expect(findAnomalies(run(0, 90_000), history)).toEqual([
    'Rows read: 0, usually about 990',
    'Seconds taken: 90, usually about 5',
  ])
  expect([1200, 102].flatMap((rows) => findAnomalies(run(rows), history))).toEqual([])
})
