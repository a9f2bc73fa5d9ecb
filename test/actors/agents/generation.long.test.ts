// The six agents with scripted replies, and real tools, checks and pipelines.
import { existsSync, readFileSync } from 'node:fs'
import { DatabaseSync } from 'node:sqlite'
import { dataTools, defineAgent, runAgent } from 'troupe/agents'
import { describeSource } from 'troupe/pipelines'
import { expect, test } from 'vitest'
import { checkDraft } from '../../../actors/agents/data/check.ts'
import { referenceRows } from '../../../actors/agents/eval/evaluate.ts'
import { revenueSql, senderOf } from '../../../scenarios/stories/agents/script.ts'
import { runCli } from '../../support/serve.ts'
import { publicData } from '../../support/public-data.ts'
import { config, file, generate, request, script, seen, service } from './generation-service.ts'

const chinook = publicData('chinook/chinook.sqlite')
const inspector = defineAgent('tool-user', {
  model: 'm',
  instructions: 'You are the tool-user.',
  tools: dataTools,
})
/** Only such a request goes through the planner and the coder. */
const planned = { full: false }

test('repairs a draft from its real error, writes only after approval, and remembers the pipeline', async () => {
  const { id, error } = await generate({ ...planned, image: { name: 'a.png', base64: 'iVBORw0KGgo=' } })
  expect(error).toBeUndefined()
  expect(seen[0].messages[1].content[1].image_url.url).toMatch(/^data:image\/png/)
  expect(seen.find((body) => senderOf(body) === 'reflector').messages[1].content).toMatch(/failed.*amount/s)
  expect(existsSync(file('output'))).toBe(false)
  for (let round = 0; round < 2; round++)
    expect(await service.call('pipeline approve', { id })).toEqual({ name: 'revenue', version: 1 })
  await service.call('pipeline run', { name: 'revenue', wait: true })
  expect(readFileSync(file('output/revenue.csv'), 'utf8')).toContain('2025-01,France,200')

  const votes = ['Да', 'NO', '**Yes**']
  script({ vote: () => votes.shift(), 'sql-expert': () => revenueSql })
  const second = await generate({ ...planned, request: 'выручка (revenue) по странам' })
  expect(second.messages.find(({ from }) => from === 'memory').text).toContain(revenueSql)
  await expect(service.call('pipeline approve', { id: second.id })).rejects.toMatchObject({
    code: 'pipeline-name-taken',
  })
  expect(await service.call('pipeline approve', { id: second.id, name: 'revenue' })).toMatchObject({
    version: 2,
  })
})

test('never votes on or approves code that fails on the source', async () => {
  script({
    planner: () => '{"code":"javascript"}',
    'sql-expert': () => revenueSql,
    coder: () => 'function transform(row) { return { country: row.missing.toUpperCase() } }',
  })
  const { id, error } = await generate(planned)
  expect(error).toContain('toUpperCase')
  expect(seen.map(senderOf)).not.toContain('vote')
  await expect(service.call('pipeline approve', { id })).rejects.toMatchObject({
    code: 'generation-status-invalid',
  })
})

test('needs two of three votes', async () => {
  const votes = ['YES', 'NO', 'Perhaps']
  script({ vote: () => votes.shift() })
  expect((await generate()).error).toContain('1 of 3')
})

test('asks again for an unreadable plan or vote, with structured output if the provider has it', async () => {
  script({
    planner: ({ response_format }) => (response_format ? '{"code":"none","name":"second"}' : 'First, sum.'),
    'sql-expert': () => revenueSql,
    vote: () => 'It depends.',
    'qa-validator': () => '{"vote":"yes"}',
    'schema-analyst': ({ response_format }, response) =>
      response_format ? void response.writeHead(400).end() : '```json\n{"vote":"yes"}\n```',
  })
  const { pipeline, messages } = await generate(planned)
  expect(pipeline.name).toBe('second')
  expect(messages.at(-1).text).toContain('2 of 3')
  expect(seen.filter((body) => body.response_format && body.tools)).toEqual([])
})

test('does not accept a query that was cut off at the output limit, even if it runs', async () => {
  const choices = [{ message: { content: '```sql\nSELECT * FROM invoices' }, finish_reason: 'length' }]
  script({ 'sql-expert': (_, response) => void response.end(JSON.stringify({ choices })) })
  expect((await generate()).error).toContain('agents.outputTokens')
})

test('generates Python over a connection and loads a database table', async () => {
  await service.call('connector save', {
    name: 'shop',
    connector: 'sqlite',
    options: { path: 'shop.sqlite' },
  })
  script({
    planner: () => '{"name":"doubled","code":"Python","redact":true}',
    'sql-expert': () => 'SELECT email, n FROM "Наши заказы"',
    coder: () => '```python\ndef transform(row):\n    return {**row, "n": (row["n"] or 0) * 2}\n```',
  })
  const { id, error } = await generate({
    ...planned,
    source: 'shop',
    target: 'result.sqlite',
    table: 'doubled',
  })
  expect([error, existsSync(file('result.sqlite'))]).toEqual([undefined, false])
  await service.call('pipeline approve', { id })
  await service.call('pipeline run', { name: 'doubled', wait: true })
  using database = new DatabaseSync(file('result.sqlite'))
  expect(database.prepare('SELECT * FROM doubled').all()).toEqual([{ email: '[EMAIL]', n: 4 }])
})

test('refuses bad input and callers without the role, and stops on rejection', async () => {
  const input = { ...planned, request, source: 'invoices.csv' }
  for (const bad of [
    { target: './invoices.csv' },
    { target: 'a.sqlite' },
    { name: 'a b' },
    { image: 'text' },
    { source: undefined },
  ])
    await expect(service.call('agents start', { ...input, ...bad })).rejects.toMatchObject({
      code: 'generation-invalid',
    })
  const { token } = await service.call('token create', { name: 'viewer', role: ['pipeline-viewer'] })
  await expect(service.call('agents start', input, token)).rejects.toThrow('pipeline-editor')
  script({ 'schema-analyst': () => undefined })
  const started = await service.call('agents start', input)
  await expect.poll(() => seen.length, { timeout: 60_000 }).toBe(1)
  expect(await service.call('agents show', started)).toMatchObject({ working: 'schema-analyst' })
  await service.call('pipeline reject', started)
  await expect
    .poll(async () => (await service.call('gateway requests', {}))[0].outcome, { timeout: 60_000 })
    .toBe('cancelled')
})

const table = 'Наши заказы'
const sql = `SELECT n * price AS total, n + 1 AS next, email, paid FROM "${table}"`
test.each([
  ['list_tables', {}, table],
  ['get_schema', { table }, '"email" VARCHAR'],
  ['sample_rows', { table }, '[EMAIL]'],
  ['profile_columns', { table }, 'null_percentage'],
  ['validate_sql', { sql }, 'email VARCHAR'],
  ['explain_query', { sql }, '"plan"'],
  ['run_query', { sql }, '"next":3'],
  ['run_query', { sql: `DELETE FROM "${table}"` }, 'Error'],
  [
    'run_code',
    { language: 'javascript', code: 'function transform({ n }) { return { n: n + 1 } }', rows: [{ n: 1 }] },
    '[{"n":2}]',
  ],
  ['detect_pii', { table }, '"types":["email"]'],
  ['dry_run_pipeline', { sql }, '"rowCount":1'],
])('runs the tool %s', async (tool, input, expected) => {
  script({
    'tool-user': ({ messages }) => (messages.length === 2 ? { tool, input } : messages.at(-1).content),
  })
  service.node.entities(inspector)
  const { answer } = await runAgent(service.node.entity(inspector, expected), {
    id: '1',
    prompt: '',
    context: { project: 'default', source: { path: 'shop.sqlite' } },
  })
  expect(answer).toContain(expected)
  expect(answer).not.toContain('example.com')
})

test('runs fifty adversarial inputs and only warns about overflow', async () => {
  const { error, casesPassed, warnings } = await checkDraft(
    { sql },
    await describeSource({ path: file('shop.sqlite') }),
    50,
    {},
  )
  expect(error).toBeUndefined()
  expect(casesPassed + warnings.length).toBe(50)
  expect(warnings[0]).toMatch(/largest numbers.*overflow/is)
})

test('shows the result of the whole source, and accepts a lookup by a unique column', async () => {
  using database = new DatabaseSync(file('large.sqlite'))
  database.exec(`CREATE TABLE years(id INTEGER PRIMARY KEY, name TEXT UNIQUE); INSERT INTO years VALUES (0, 'a'), (1, 'b'), (2, 'c');
    CREATE TABLE sales(id INTEGER PRIMARY KEY, year INTEGER REFERENCES years(id), label TEXT);
    WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < 29999) INSERT INTO sales SELECT i, i / 10000, 'a' FROM n`)
  const tables = await describeSource({ path: file('large.sqlite') })
  const byKey =
    'SELECT (SELECT name FROM years WHERE id = year) AS name, max(id) AS last FROM sales GROUP BY year ORDER BY 1'
  const { output, ...report } = await checkDraft(
    { sql: byKey.replace('id = year', 'years.id = year') },
    tables,
    3,
    {},
  )
  expect(report).toEqual({ warnings: [], casesPassed: 3 })
  expect(output.rows.map(({ name, last }) => ({ name, last: Number(last) }))).toEqual(
    database.prepare(byKey).all(),
  )
  const byName = 'SELECT (SELECT years.id FROM years WHERE name = label) AS found FROM sales'
  expect((await checkDraft({ sql: byName }, tables, 3, {})).error).toBeUndefined()
})

test('names the adversarial input that breaks a row function', async () => {
  const code = `function transform({ email, paid }) {
    if (email === '') throw new Error('empty address')
    return { email, paid }
  }`
  const tables = await describeSource({ path: file('shop.sqlite') })
  expect(await checkDraft({ sql, script: { language: 'javascript', code } }, tables, 17, {})).toMatchObject({
    casesPassed: 15,
    warnings: [expect.stringMatching(/^With empty text: .*empty address/)],
  })
})

test.skipIf(chinook === undefined)('judges Chinook tasks by their rows', async () => {
  const sizes = referenceRows(chinook, 30).map(({ expected }) => expected.length)
  expect(sizes.filter((size) => size > 0 && size <= 100)).toHaveLength(30)
  script({
    '': () => 'Here it is:\n```sql\nSELECT count(*) FROM "Track";\n```',
    'sql-expert': ({ messages }) =>
      messages[1].content.includes('Выручка по')
        ? 'SELECT sum(Total), BillingCountry FROM Invoice GROUP BY 2'
        : 'SELECT count(*) FROM Track JOIN Album USING (AlbumId)',
  })
  const source = { name: 'chinook.sqlite', base64: readFileSync(chinook, 'base64') }
  const scores = await Array.fromAsync(service.node.apps.stream('agents eval', { source, tasks: 2 }))
  expect(scores.at(-1)).toEqual({ task: 'Total', agents: '2/2', singlePrompt: '1/2' })
})

test('generates from the CLI without a server', async () => {
  const settings = Object.entries(config).flatMap(([app, value]) => [
    '--set',
    `${app}=${JSON.stringify(value)}`,
  ])
  const result = await runCli([
    'pipeline',
    'generate',
    request,
    '--source',
    file('invoices.csv'),
    '--approve',
    ...settings,
  ])
  expect(result).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(/reflector.*invoices → query.*France.*version 1/s),
  })
})
