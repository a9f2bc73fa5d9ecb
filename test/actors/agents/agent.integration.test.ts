// defineAgent against a scripted provider: tools, memory, limits and recovery.
import { once } from 'node:events'
import { mkdtempDisposableSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { McpServer } from '@modelcontextprotocol/sdk/server/mcp.js'
import { StreamableHTTPServerTransport } from '@modelcontextprotocol/sdk/server/streamableHttp.js'
import { defineApp, startNode } from 'troupe'
import { defineAgent, defineTool, runAgent } from 'troupe/agents'
import { startScriptedProvider } from 'troupe/gateway'
import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest'
import { z } from 'zod'
import { inferRelationships, schemaText } from '../../../actors/agents/data/schema.ts'

vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 })
let node, provider, script, seen, calls
const folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-agent-'))
const count = {
  description: 'Count.',
  parameters: { type: 'object', required: ['n'], properties: { n: { type: 'integer' } } },
  run: ({ n }) => (calls += n),
}
const stuck = { description: 'Never return.', run: () => new Promise(() => {}) }
const base = { model: 'm', instructions: 'Help.', outputTokensMax: 5 }
const clerk = defineAgent('clerk', { ...base, tools: { count, stuck }, stepsMax: 3, toolTimeoutMs: 50 })
const remote = defineAgent('remote', {
  ...base,
  mcp: [{ command: process.execPath, args: [join(import.meta.dirname, 'mcp-server.ts')], tools: ['double'] }],
})
const app = defineApp({
  name: 'office',
  summary: 'Test agents.',
  requires: ['agents'],
  entities: [clerk, remote],
})
const task = { id: '1', prompt: 'Count.' }
const useTool =
  (tool, input) =>
  ({ messages }) =>
    messages.length === 2 ? { tool, input } : messages.at(-1).content

async function start() {
  const gateway = {
    providers: { p: { url: provider.url } },
    models: { m: { targets: [{ provider: 'p', model: 'm', price: { input: 0, output: 2_000 } }] } },
  }
  node = await startNode({
    name: 'one',
    threads: 0,
    log: false,
    data: folder.path,
    apps: [app],
    config: { gateway },
  })
}

beforeAll(async () => {
  provider = await startScriptedProvider((request, response) => {
    seen.push(request)
    return script(request, response)
  })
  await start()
})
beforeEach(() => {
  seen = []
  calls = 0
})
afterAll(async () => {
  await node?.stop()
  await provider.close()
  folder.remove()
})

test('resumes by itself after a restart, without repeating a finished call', async () => {
  script = (request) => (seen.length === 2 ? undefined : useTool('count', { n: 1 })(request))
  await node.entity(clerk, 'restart').ask('start', task)
  await expect.poll(() => seen.length, { timeout: 30_000 }).toBe(2)
  await node.stop()
  await start()
  await expect.poll(() => seen.length, { timeout: 30_000 }).toBe(3)
  expect(await runAgent(node.entity(clerk, 'restart'), task)).toMatchObject({
    answer: '1',
    steps: 2,
    spentUsd: 0.02,
  })
  expect([calls, seen.length]).toEqual([1, 3])
})

test.each([
  ['constructor', {}, 'not permitted'],
  ['count', {}, 'required'],
  ['count', { n: 'x' }, 'integer'],
  ['count', null, 'object'],
  ['stuck', {}, 'Timed out'],
])('reports a bad call of %s with %j to the model', async (tool, input, problem) => {
  script = useTool(tool, input)
  expect((await runAgent(node.entity(clerk, problem), task)).answer).toContain(problem)
  expect(calls).toBe(0)
})

const reply = (response, message, finish_reason = 'stop') =>
  void response.end(
    JSON.stringify({ choices: [{ message, finish_reason }], usage: { completion_tokens: 5 } }),
  )
const callOf = (json, index = 0) => ({
  id: `c${index}`,
  type: 'function',
  function: { name: 'count', arguments: json },
})

test('waits through an outage and a restart, says why, and repeats no tool call', async () => {
  let isDown = true
  script = (request, response) =>
    isDown && seen.length > 1
      ? void response.writeHead(503, { 'retry-after': '0' }).end()
      : useTool('count', { n: 1 })(request)
  const status = () => node.entity(clerk, 'outage').ask('start', task)
  await expect.poll(status, { timeout: 30_000 }).toMatchObject({ waitingFor: { code: 'model-unavailable' } })
  await node.stop()
  await start()
  await expect.poll(status, { timeout: 30_000 }).toHaveProperty('waitingFor')
  isDown = false
  expect(await runAgent(node.entity(clerk, 'outage'), task)).toMatchObject({ answer: '1' })
  expect(calls).toBe(1)
})

test('runs every parallel call and returns the reasoning state', async () => {
  const tool_calls = Array.from({ length: 12 }, (_, index) => ({
    ...callOf('{"n":1}', index),
    extra_content: { index },
  }))
  const message = { tool_calls, reasoning_content: 'Hm.' }
  script = (_, response) => (seen.length === 1 ? reply(response, message) : 'Done')
  await runAgent(node.entity(clerk, 'parallel'), task)
  expect(calls).toBe(12)
  expect(seen[1].messages[2]).toMatchObject(message)
})

test.each([
  ['{"n":1}', 'length', 'output limit'],
  ['{"n":9007199254740993}', 'tool_calls', 'too large'],
])('does not run %s after the finish reason %s', async (json, finishReason, problem) => {
  script = ({ messages }, response) =>
    seen.length === 1
      ? reply(response, { tool_calls: [callOf(json)] }, finishReason)
      : messages.at(-1).content
  expect((await runAgent(node.entity(clerk, problem), task)).answer).toContain(problem)
  expect(calls).toBe(0)
})

test('runs a tool exactly when Zod accepts its arguments, with either kind of schema', async () => {
  const schema = z.object({
    n: z.number().max(9),
    to: z.array(z.email()).min(1).optional(),
    unit: z.enum(['kg']).optional(),
  })
  const tools = {
    standard: defineTool({ description: 'Count.', parameters: schema, run: () => 'ran' }),
    json: { description: 'Count.', parameters: z.toJSONSchema(schema), run: () => 'ran' },
  }
  const type = defineAgent('typed', { ...base, tools, memoryMax: 0 })
  node.entities(type)
  const agent = node.entity(type, 'a')
  for (const tool of Object.keys(tools)) {
    for (const more of [{}, { n: 10 }, { to: [] }, { to: ['a'] }, { to: ['a@example.com'] }, { unit: 'g' }]) {
      const input = { n: 1, ...more }
      script = useTool(tool, input)
      const { answer } = await runAgent(agent, { ...task, id: String(seen.length) })
      expect(answer === 'ran', answer).toBe(schema.safeParse(input).success)
    }
  }
  expect(seen[0].tools[0].function.parameters).toMatchObject({ properties: { n: { maximum: 9 } } })
})

test.each([
  [{ content: '{"n":1}' }, undefined],
  [{ content: '{"n":"one"}' }, 'agent-result-invalid'],
  [{ content: null, refusal: 'No.' }, 'agent-refused'],
])('checks the structured answer %j', async (message, code) => {
  script = (_, response) => reply(response, message)
  const run = await runAgent(node.entity(clerk, `schema-${code}`), { ...task, schema: count.parameters })
  expect([run.status, run.fault?.code, run.spentUsd]).toEqual([code ? 'failed' : 'completed', code, 0.01])
})

test('describes the requested tables of a wide schema, and those that they join', () => {
  const columns = Array.from({ length: 20 }, (_, index) => ({ name: `attribute_${index}`, type: 'VARCHAR' }))
  const table = (name, foreignKeys = []) => ({
    name,
    read: { table: name },
    columns,
    primaryKey: [],
    foreignKeys,
  })
  const others = Array.from({ length: 300 }, (_, index) => table(`module_${index}`))
  const invoice = table('SalesInvoice', [{ columns: ['buyer'], table: 'party', references: ['id'] }])
  const text = schemaText([...others, table('party'), invoice], 'invoices by country')
  expect(text).toMatch(/^"SalesInvoice"\(.*\n"party"\(/)
  expect(text.length).toBeLessThan(25_000)
})

test('stops at its step and spend limits', async () => {
  script = () => ({ tool: 'count', input: { n: 1 } })
  expect(await runAgent(node.entity(clerk, 'steps'), task)).toMatchObject({
    steps: 3,
    fault: { code: 'agent-steps-exceeded' },
  })
  expect(await runAgent(node.entity(clerk, 'spend'), { ...task, spendUsdMax: 0.015 })).toMatchObject({
    spentUsd: 0.01,
    fault: { code: 'model-spend-exceeded' },
  })
})

test('remembers messages and earlier answers', async () => {
  script = () => 'Seven'
  const agent = node.entity(clerk, 'memory')
  await agent.ask('remember', { id: 'n', from: 'planner', text: 'Use words' })
  await Promise.all(['1', '2'].map((id) => runAgent(agent, { ...task, id })))
  expect(seen[1].messages[1].content).toMatch(/Use words.*Seven/s)
})

test('uses only the listed tools of an MCP server', async () => {
  script = useTool('double', { n: 21 })
  expect(await runAgent(node.entity(remote, 'a'), task)).toMatchObject({ answer: '42' })
  expect(seen[0].tools).toHaveLength(1)
})

test('uses an MCP server over HTTP with its headers', async () => {
  await using http = createServer(async (request, response) => {
    if (request.headers.authorization !== 'Bearer test') return void response.writeHead(401).end()
    if (request.method !== 'POST') return void response.writeHead(405).end()
    const server = new McpServer({ name: 'test', version: '1' })
    server.registerTool('ping', {}, () => ({ content: [{ type: 'text', text: 'pong' }] }))
    const transport = new StreamableHTTPServerTransport({ enableJsonResponse: true })
    await server.connect(transport)
    await transport.handleRequest(request, response)
  })
  await once(http.listen(0, '127.0.0.1'), 'listening')
  const server = { url: `http://127.0.0.1:${http.address().port}/mcp`, tools: ['ping'] }
  function run(name, headers) {
    const type = defineAgent(name, { ...base, mcp: [{ ...server, headers }] })
    node.entities(type)
    return runAgent(node.entity(type, 'a'), task)
  }
  script = useTool('ping', {})
  expect(await run('authorized', { authorization: 'Bearer test' })).toMatchObject({ answer: 'pong' })
  expect(await run('anonymous', {})).toMatchObject({ fault: { code: 'mcp-unavailable' } })
})

test('says how to configure a model', async () => {
  await expect(node.apps.call('agents start', { request: 'x', source: 'a.csv' })).rejects.toMatchObject({
    code: 'model-missing',
    hint: expect.stringContaining('agents.model'),
  })
})

test('infers relationships from column names', () => {
  const table = (name, ...columns) => ({
    name,
    columns: columns.map((name) => ({ name, type: 'BIGINT' })),
    primaryKey: [],
    foreignKeys: [],
  })
  const tables = inferRelationships([
    table('companies', 'id'),
    table('orders', 'order_id', 'company_id', 'other_id'),
  ])
  expect(tables.flatMap(({ foreignKeys }) => foreignKeys)).toEqual([
    { columns: ['company_id'], table: 'companies', references: ['id'], isInferred: true },
  ])
})
