// Generating a pipeline without `full` and `explore`, with scripted replies and real checks, and the page that shows agents' turns.
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { defineAgent } from 'troupe/agents'
import { startScriptedProvider } from 'troupe/gateway'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { invoices, revenueSql, senderOf } from '../../../scenarios/stories/agents/script.ts'
import { hasChromium, openInspector } from '../../support/browser.ts'
import { serveInProcess } from '../../support/serve.ts'

vi.setConfig({ testTimeout: 240_000, hookTimeout: 240_000 })
let service, provider, replies, seen

beforeAll(async () => {
  provider = await startScriptedProvider((body, response) => {
    seen.push(body)
    return (
      replies[senderOf(body)]?.(body, response) ??
      (response.writableEnded ? undefined : '{"vote":"yes","reason":""}')
    )
  })
  const gateway = { providers: { p: { url: provider.url, models: ['m'] } } }
  service = await serveInProcess({
    apps: ['agents'],
    config: { gateway, agents: { model: 'm', adversarialCases: 1 } },
  })
  await service.call('pipeline upload', { file: { name: 'invoices.csv', text: invoices } })
})
afterAll(async () => {
  await service?.stop()
  await provider.close()
})

async function generate(script, request = 'monthly revenue by country', source = 'invoices.csv') {
  replies = script
  seen = []
  const started = await service.call('agents start', { request, source, full: false, explore: false })
  const show = () => service.call('agents show', started)
  await expect
    .poll(async () => (await show()).status, { timeout: 200_000, interval: 200 })
    .not.toBe('running')
  return show()
}

const query = (sql) => JSON.stringify({ sql, name: 'revenue' })

test('repairs a query from its real error, and shows an objection only to the user', async () => {
  const { pipeline, check } = await generate({
    'sql-expert': () => query(seen.length === 1 ? 'SELECT amount FROM invoices' : revenueSql),
    'qa-validator': () => '{"vote":"no","reason":"Use the table sales."}',
  })
  expect(seen.map(senderOf)).toEqual(['sql-expert', 'sql-expert', 'qa-validator'])
  expect(seen[1].messages[1].content).toMatch(/SELECT amount.*Error.*amount/s)
  for (const { messages, temperature, response_format } of seen)
    expect([messages[0].content.split('(')[0], temperature, response_format.type]).toEqual([
      '"invoices"',
      0,
      'json_schema',
    ])
  expect([pipeline.name, pipeline.tasks.query.sql]).toEqual(['revenue', revenueSql])
  expect(check.warnings).toEqual(['The reviewer objects: Use the table sales.'])
})

test('starts again without the draft when a repair gives the same error', async () => {
  const { pipeline } = await generate({
    'sql-expert': ({ messages }) =>
      seen.length === 1 || messages[1].content.includes('FROM sales')
        ? query('SELECT 1 FROM sales')
        : `\`\`\`sql\n${revenueSql}\n\`\`\``,
  })
  expect(seen.map(senderOf)).toEqual(['sql-expert', 'sql-expert', 'sql-expert', 'qa-validator'])
  expect(seen[2].messages[1].content).toContain('such as "invoices"')
  expect([pipeline.name, pipeline.tasks.query.sql]).toEqual(['revenue', revenueSql])
})

test('selects tables of a wide schema, and passes on none that the analyst invented', async () => {
  using database = new DatabaseSync(join(service.data, 'apps/pipelines/files/default/wide.sqlite'))
  const columns = Array.from({ length: 30 }, (_, index) => `attribute_${index} TEXT`).join()
  for (let index = 0; index < 14; index++) database.exec(`CREATE TABLE module_${index}(${columns})`)
  database.exec(`CREATE TABLE sales(total INTEGER, ${columns}); INSERT INTO sales(total) VALUES (2), (3)`)
  const sql = 'SELECT sum(total) AS revenue FROM sales'
  const script = { 'schema-analyst': () => '{"tables":["invented","sales"]}', 'sql-expert': () => query(sql) }
  const { check } = await generate(script, 'выручка', 'wide.sqlite')
  expect(seen[1].messages[0].content).toMatch(/^"sales"\(/)
  expect(JSON.stringify(seen)).not.toContain('invented')
  expect(Number(check.output.rows[0].revenue)).toBe(database.prepare(sql).get().revenue)
})

test('adds code and redaction on request, with a provider that has no structured output', async () => {
  const { pipeline } = await generate(
    {
      planner: ({ response_format }, response) =>
        response_format ? void response.writeHead(400).end() : '{"code":"javascript","redact":true}',
      'sql-expert': () => `\`\`\`sql\n${revenueSql}\n\`\`\``,
      coder: () => 'function transform(row) { return row }',
    },
    'revenue, with a JavaScript step, masked',
  )
  expect(Object.keys(pipeline.tasks)).toEqual(['invoices', 'query', 'transform', 'redact', 'load'])
})

test('fails with the cause if the query is cut off, or the key is refused', async () => {
  const choices = [{ message: { content: '{"sql":"SELECT * FROM invoices' }, finish_reason: 'length' }]
  const cut = await generate({
    'sql-expert': (_, response) => void response.end(JSON.stringify({ choices })),
  })
  expect(cut.error).toContain('agents.outputTokens')
  const refused = await generate({ 'sql-expert': (_, response) => void response.writeHead(401).end('{}') })
  expect(refused.error).toContain('the API key was refused')
})

test.skipIf(!hasChromium)('shows a paused turn in the inspector, and approves its tool call', async () => {
  const refund = { description: 'Refund.', needsApproval: true, run: () => '<b>Refunded</b>' }
  const clerk = defineAgent('clerk', { model: 'm', instructions: 'You are the clerk.', tools: { refund } })
  seen = []
  replies = {
    clerk: ({ messages }) => (messages.length === 2 ? { tool: 'refund', input: { usd: 5 } } : 'Done.'),
  }
  service.node.entities(clerk)
  await service.node.entity(clerk, 'Ада 1').ask('send', { id: '1', text: 'Refund me' })
  await using ui = await openInspector(service, 'conversations?status=paused')
  await ui.page.getByRole('link', { name: 'clerk / Ада 1' }).click()
  await ui.page.getByText('refund {"usd":5}').waitFor()
  expect(await ui.axe()).toEqual([])
  await ui.page.getByRole('button', { name: 'Approve' }).click()
  for (const text of ['<b>Refunded</b>', 'Approved by admin', 'Done.'])
    await ui.page.getByText(text).waitFor()
  expect(ui.errors).toEqual([])
})
