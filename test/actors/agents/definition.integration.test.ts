// Generation and revision of whole definitions, with scripted replies and real tools, checks and runs.
import { afterAll, expect, test } from 'vitest'
import { checkDraft } from '../../../actors/agents/data/check.ts'
import { serveInProcess } from '../../support/serve.ts'
import { atSeven, files, finished, report, request, run, startModel } from './analyst.ts'

const model = await startModel()
const service = await serveInProcess({ apps: ['agents'], config: model.config })
for (const [name, text] of Object.entries(files))
  await service.call('pipeline upload', { file: { name, text } })
afterAll(async () => {
  await service.stop()
  await model[Symbol.asyncDispose]()
})

async function generate(input, ...replies) {
  model.answers(...replies)
  const sources = (input.revise ?? input.draft) ? [] : Object.keys(files)
  return finished(service, await service.call('agents start', { request, with: sources, ...input }))
}

test('shows values and tools, but no personal data under any column name', async () => {
  const sql = `SELECT "ФИО клиента" AS a, upper(email) AS b FROM клиенты`
  const tools = [
    { tool: 'run_query', input: { sql } },
    { tool: 'run_query', input: { sql: `SELECT replace(email, '@', ' ') FROM клиенты` } },
  ]
  const { check } = await generate({}, ...tools, { sql })
  expect(check.output.rows[0].a).toBe('Ким Ен Су')
  expect(model.seen.every((body) => body.tools.length > 0)).toBe(true)
  expect(JSON.stringify(model.seen)).toMatch(/АННУЛИРОВАН.*masked_/)
  expect(JSON.stringify(model.seen)).not.toMatch(/Ким|Тестовая|example\.com/i)
})

test('without explore, shows no values or tools, and warns of a guessed value', async () => {
  const { check } = await generate(
    { explore: false },
    { ...report, sql: report.sql.replace('АННУЛИРОВАН', 'отменён') },
  )
  expect(check.warnings).toEqual([expect.stringMatching(/No row has.*отменён/)])
  expect(JSON.stringify(model.seen)).not.toMatch(/АННУЛИРОВАН|run_query/)
})

test('sends no value unless the request or an operator asks for that', async () => {
  const { explore: _, ...agents } = model.config.agents
  await using own = await serveInProcess({ apps: ['agents'], config: { ...model.config, agents } })
  for (const [name, text] of Object.entries(files))
    await own.call('pipeline upload', { file: { name, text } })
  for (const explore of [undefined, true]) {
    model.answers(report)
    const input = { request, with: Object.keys(files), explore }
    expect((await finished(own, await own.call('agents start', input))).status).toBe('ready')
    // The first request precedes the model's own draft, which has this value.
    expect(JSON.stringify(model.seen[0]).includes('АННУЛИРОВАН')).toBe(explore === true)
  }
})

test('lets the model correct a doubtful draft', async () => {
  const { check } = await generate(
    { timeZone: 'Europe/Moscow' },
    { ...report, sql: report.sql.replace('АННУЛИРОВАН', 'x') },
    report,
  )
  expect(check).toMatchObject({
    warnings: [],
    effect: expect.stringContaining('adds 2 rows, deletes 0, runs daily at 06:00 Europe/Moscow'),
  })
})

test('without full, replaces and schedules nothing, and says so', async () => {
  const { pipeline, check } = await generate({ full: false, target: 'w.db', table: 't' }, report)
  expect([pipeline.schedule, pipeline.tasks.load.write.mode]).toEqual([undefined, 'replace'])
  expect(check.warnings.join()).toContain('replaces its target and has no schedule')
})

test('refuses to append to a file', async () => {
  expect((await generate({ target: 'out.csv' }, report)).error).toContain('would replace the target file')
})

test('revises a draft, and moves the default target to a database when rows must stay', async () => {
  const { id } = await generate({}, { sql: report.sql, name: 'plain' })
  const { difference, check } = await generate(
    { draft: id },
    { patch: { tasks: { load: { write: { mode: 'append' } } } } },
  )
  expect(difference).toMatch(/^\+ +path: output\/plain.duckdb/m)
  expect(check.warnings.join()).toMatch(/appended.*again/)
})

test("keeps the user's edits, also one that is saved during a revision", async () => {
  const definition = `# Mine\n${(await generate({}, report)).yaml}parallelism: 2 # slow disk\n`
  await service.call('pipeline save', { definition })
  await run(service, 'report')
  const { id, yaml, check } = await generate({ revise: 'report' }, atSeven)
  expect(yaml).toBe(definition.replace('0 6', '0 7'))
  expect(check).toMatchObject({
    warnings: [],
    output: { rowCount: 2 },
    effect: expect.stringContaining('adds 0 rows'),
  })
  await expect(service.call('pipeline approve', { id, name: 'twin' })).rejects.toThrow('keeps the name')
  expect((await generate({}, report)).yaml).toContain('output/report-2.duckdb')
  await service.call('pipeline save', { definition: `${definition}# Later\n` })
  await expect(service.call('pipeline approve', { id })).rejects.toMatchObject({ code: 'version-conflict' })
})

test('reports a timeout as a warning', async () => {
  const read = { path: `${service.data}/apps/pipelines/files/default/товары.csv` }
  const tables = [{ name: 't', read, columns: [], primaryKey: [], foreignKeys: [] }]
  const { error, warnings } = await checkDraft({ sql: 'FROM t' }, tables, 1, { timeoutMs: 1 })
  expect([error, warnings]).toEqual([undefined, [expect.stringContaining('did not finish')]])
})

test('two drafts that are approved under different names write different targets', async () => {
  const drafts = [
    await generate({}, { ...report, name: 'twin' }),
    await generate({}, { ...report, name: 'twin' }),
  ]
  const targets = []
  for (const [index, name] of ['north', 'twin'].entries()) {
    await service.call('pipeline approve', { id: drafts[index].id, name })
    targets.push(/output\/[\w.-]+/.exec(JSON.stringify(await service.call('pipeline show', { name })))[0])
  }
  expect(targets).toEqual(['output/north.duckdb', 'output/twin.duckdb'])
})
