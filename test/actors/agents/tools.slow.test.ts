// The contract of local, AI SDK and MCP tools: outages, ended sessions, and calls whose outcome is unknown.
import { once } from 'node:events'
import { mkdtempDisposableSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { McpServer } from '@modelcontextprotocol/sdk/server/mcp.js'
import { StreamableHTTPServerTransport } from '@modelcontextprotocol/sdk/server/streamableHttp.js'
import { jsonSchema, tool } from 'ai'
import { startNode } from 'troupe'
import { defineAgent, runAgent } from 'troupe/agents'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { z } from 'zod'
import { startStrictProvider } from '../gateway/strict-providers.ts'

vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 })
let node, provider, handle, isDown, request
const folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-tools-'))
const sessions = new Map()
const task = { id: '1', prompt: 'Pay.' }
const patiently = { timeout: 60_000 }
const http = createServer(async (incoming, response) => {
  const id = incoming.headers['mcp-session-id']
  if (isDown || (id && !sessions.has(id))) return void response.writeHead(isDown ? 503 : 404).end()
  const transport =
    sessions.get(id) ??
    new StreamableHTTPServerTransport({
      sessionIdGenerator: () => crypto.randomUUID(),
      onsessioninitialized: (made) => sessions.set(made, transport),
    })
  if (!id) {
    const server = new McpServer({ name: 'shop', version: '1' })
    server.registerTool('send', {}, ({ _meta: meta }) => handle(meta['troupe/idempotencyKey']))
    await server.connect(transport)
  }
  await transport.handleRequest(incoming, response)
})
const mcp = (options) => ({
  mcp: [{ url: `http://127.0.0.1:${http.address().port}`, tools: ['send'], ...options }],
})
const types = []

function define(name, spec) {
  types.push(defineAgent(name, { model: 'm', instructions: 'Help.', ...spec }))
  node.entities(types.at(-1))
  return types.at(-1)
}

async function start() {
  const gateway = { providers: { p: { type: 'openai', url: provider.url, models: ['m'] } } }
  node = await startNode({
    name: 'one',
    threads: 0,
    log: false,
    data: folder.path,
    apps: ['gateway'],
    config: { gateway },
  })
  for (const type of types) node.entities(type)
}

beforeAll(async () => {
  await once(http.listen(0, '127.0.0.1'), 'listening')
  provider = await startStrictProvider(({ input }, text) => {
    request = text
    return input.length === 2 ? { calls: ['{"usd":2}'] } : { text: input[3].output }
  })
  await start()
})
afterAll(async () => {
  await node?.stop()
  await provider.close()
  http.close().closeAllConnections()
  folder.remove()
})

test.each(
  ['local', 'mcp'].flatMap((kind) => ['idempotent', 'approved', 'denied'].map((repeat) => [kind, repeat])),
)('an approved %s call that a restart interrupts, whose repeat is %s', async (kind, repeat) => {
  const keys = []
  const isIdempotent = repeat === 'idempotent'
  handle = (key) => (keys.push(key) === 1 ? new Promise(() => {}) : { content: [] })
  const send = {
    description: 'Send.',
    needsApproval: true,
    isIdempotent,
    run: (_, { idempotencyKey }) => handle(idempotencyKey),
  }
  const type = define(
    `${kind}-${repeat}`,
    kind === 'local'
      ? { tools: { send } }
      : mcp({ needsApproval: ['send'], idempotent: isIdempotent ? ['send'] : [] }),
  )
  const agent = () => node.entity(type, 'a')
  const approval = { id: (await runAgent(agent(), task)).approvals[0].id, isApproved: true }
  await agent().ask('decide', approval)
  await expect.poll(() => keys, patiently).toHaveLength(1)
  await node.stop()
  await start()
  await runAgent(agent(), task)
  await agent().ask('decide', approval)
  const { status, approvals } = await runAgent(agent(), task)
  expect([status, keys.length]).toEqual(isIdempotent ? ['completed', 2] : ['paused', 1])
  await agent().ask('decide', { id: approvals.at(-1).id, isApproved: repeat !== 'denied' })
  expect((await runAgent(agent(), task)).answer.includes('may have taken effect')).toBe(repeat === 'denied')
  expect(keys).toEqual(Array(repeat === 'denied' ? 1 : 2).fill(`${kind}-${repeat}/a/1/1`))
})

test('a call without approval that a restart interrupts does not run again', async () => {
  const keys = []
  const send = {
    description: 'Send.',
    run: (_, { idempotencyKey }) => (keys.push(idempotencyKey), new Promise(() => {})),
  }
  const type = define('interrupted', { tools: { send } })
  void runAgent(node.entity(type, 'a'), task).catch(() => undefined)
  await expect.poll(() => keys, patiently).toHaveLength(1)
  await node.stop()
  await start()
  expect((await runAgent(node.entity(type, 'a'), task)).answer).toContain('may have taken effect')
  expect(keys).toHaveLength(1)
})

test('agents share a session, wait through a redeployment, and read every kind of content', async () => {
  handle = vi.fn<() => object>(() => ({
    content: [
      { type: 'resource', resource: { uri: 'docs://returns', text: '45 days' } },
      { type: 'resource_link', uri: 'docs://warranty', name: 'Warranty' },
      { type: 'image', mimeType: 'image/png', data: 'AAAA' },
    ],
  }))
  sessions.clear()
  const type = define('shared', mcp({ needsApproval: ['send'] }))
  const agents = ['a', 'b'].map((key) => node.entity(type, key))
  for (const agent of agents) await runAgent(agent, task)
  expect(sessions.size).toBe(1)
  sessions.clear()
  isDown = true
  for (const agent of agents) {
    await agent.ask('decide', { id: '1/1', isApproved: true })
    await expect
      .poll(() => agent.ask('status', '1'), patiently)
      .toMatchObject({ waitingFor: { code: 'tool-unavailable' } })
  }
  isDown = false
  for (const agent of agents)
    expect((await runAgent(agent, task)).answer).toMatch(/45 days.*docs:..warranty/s)
  expect([sessions.size, handle.mock.calls.length]).toEqual([1, 2])
  expect(request).toContain('"image_url":"data:image/png;base64,AAAA"')
})

test.each([
  ['zod', z.object({ usd: z.number() })],
  ['json', jsonSchema({ type: 'object' })],
])('runs an AI SDK tool with a %s schema', async (name, inputSchema) => {
  const send = tool({ inputSchema, execute: ({ usd }, { toolCallId }) => `${usd} ${toolCallId}` })
  expect((await runAgent(node.entity(define(name, { tools: { send } }), 'a'), task)).answer).toBe(
    `2 ${name}/a/1/1`,
  )
})
