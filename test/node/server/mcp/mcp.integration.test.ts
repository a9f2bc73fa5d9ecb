// The MCP server, with the official SDK as its client and the HTTP API as the reference.
import { Client } from '@modelcontextprotocol/sdk/client/index.js'
import { StreamableHTTPClientTransport } from '@modelcontextprotocol/sdk/client/streamableHttp.js'
import { Ajv2020 } from 'ajv/dist/2020.js'
import fc from 'fast-check'
import { defineApp, defineCommand, defineRead, param } from 'troupe'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { serveInProcess } from '../../../support/serve.ts'

const audited: string[] = []
const tree = z.object({
  name: z.string(),
  get children() {
    return z.array(tree)
  },
})
const app = defineApp({
  name: 'shop',
  roles: { customer: { summary: 'buys' } },
  audit: ({ caller, action, outcome }) => void audited.push(`${caller} ${action} ${outcome}`),
  commands: [
    defineCommand({
      name: 'hours',
      summary: 'Show the hours.',
      role: 'public',
      http: { method: 'GET', path: '/hours' },
      run: () => '9 to 5',
    }),
    defineCommand({
      name: 'cart add',
      summary: 'Add an item.',
      role: 'customer',
      parameters: {
        item: param.json('anything', z.any()),
        amount: param.optionOr(param.count('how many', { min: 1, max: 9 }), 1),
      },
      run: (input, { caller }) => ({ ...input, by: caller.id }),
    }),
    defineCommand({
      name: 'shop close',
      summary: 'Close.',
      role: 'admin',
      run: () => 'closed',
      exitCode: () => 1,
    }),
    defineCommand({
      name: 'plant',
      summary: 'Take recursive values.',
      role: 'operate',
      parameters: { one: param.json('a tree', tree), many: param.json('trees', z.array(tree)) },
      run: () => 1,
    }),
    defineRead({
      name: 'survey',
      role: 'operate',
      input: z.object({ one: tree, many: z.array(tree) }),
      run: () => 1,
    }),
    defineCommand({ name: 'internal', summary: 'Hidden.', role: 'public', isHidden: true, run: () => 1 }),
    defineCommand({
      name: 'follow',
      summary: 'Stream.',
      role: 'public',
      async *run() {
        yield 1
      },
    }),
  ],
  auth: () => ({
    authenticate: (token) => (token === 'ada' ? { id: 'ada', roles: ['customer'], kind: 'user' } : undefined),
  }),
})
let service

beforeAll(async () => void (service = await serveInProcess({ apps: [app] })))
afterAll(() => service.stop())

async function open(token?: string, name = 'shop') {
  const client = new Client({ name: 'test', version: '1' })
  const errors: Error[] = []
  const headers = token === undefined ? {} : { authorization: `Bearer ${token}` }
  await client.connect(
    new StreamableHTTPClientTransport(new URL(`${service.url}/api/v1/mcp/${name}`), {
      requestInit: { headers },
    }),
  )
  // oxlint-disable-next-line unicorn/prefer-add-event-listener -- the SDK has only this property
  client.onerror = (error) => errors.push(error)
  onTestFinished(async () => {
    expect(errors).toEqual([])
    await client.close()
  })
  return client
}

test('lists the tools that the roles allow, with valid schemas', async () => {
  const toolsOf = async (token?: string, name?: string) => (await (await open(token, name)).listTools()).tools
  expect(await toolsOf()).toMatchObject([{ name: 'hours', annotations: { readOnlyHint: true } }])
  expect(await toolsOf('ada')).toMatchObject([
    { name: 'hours' },
    { name: 'cart_add', annotations: { readOnlyHint: false }, inputSchema: { required: ['item'] } },
  ])
  const all = [...(await toolsOf(service.token)), ...(await toolsOf(service.token, 'identity'))]
  expect(all.length).toBeGreaterThan(10)
  for (const { inputSchema } of all) new Ajv2020({ allowUnionTypes: true }).compile(inputSchema)
  await expect(open('wrong')).rejects.toMatchObject({ code: 401 })
  await expect(open('ada', 'shops')).rejects.toMatchObject({ code: 404 })
})

test.each(['plant', 'survey'])('lists the schema of a parameter that has references: %s', async (tool) => {
  const { tools } = await (await open(service.token)).listTools()
  const isValid = new Ajv2020().compile(tools.find(({ name }) => name === tool)!.inputSchema)
  const [good, bad] = ['leaf', 1].map((name) => ({ name: 'root', children: [{ name, children: [] }] }))
  expect(isValid({ one: good, many: [good] })).toBe(true)
  expect(isValid({ one: bad, many: [good] })).toBe(false)
  expect(isValid({ one: good, many: [bad] })).toBe(false)
})

test('gives the result or the fault that the HTTP API gives', async () => {
  const client = await open('ada')
  await fc.assert(
    fc.asyncProperty(
      fc.record(
        { item: fc.jsonValue({ stringUnit: 'binary' }), amount: fc.integer({ min: 0, max: 10 }) },
        { requiredKeys: [] },
      ),
      async (input) => {
        const init = { method: 'POST', headers: { authorization: 'Bearer ada' }, body: JSON.stringify(input) }
        const response = await service.fetch('/api/v1/commands/cart/add', init)
        const expected = await response.json()
        const { content, isError, structuredContent } = await client.callTool({
          name: 'cart_add',
          arguments: input,
        })
        expect([isError, JSON.parse(content[0].text)]).toEqual([!response.ok, expected])
        expect(structuredContent).toEqual(response.ok ? expected : undefined)
      },
    ),
    { seed: 1, numRuns: 60 },
  )
})

test('refuses and audits a tool beyond the roles, and has no hidden or foreign tools', async () => {
  const client = await open('ada')
  expect(await client.callTool({ name: 'shop_close' })).toMatchObject({
    isError: true,
    content: [{ text: expect.stringContaining('access-denied') }],
  })
  expect(audited).toContain('ada shop close denied')
  for (const name of ['internal', 'follow', 'ls', 'user_create'])
    await expect(client.callTool({ name })).rejects.toMatchObject({ code: -32_602 })
  expect(await (await open(service.token)).callTool({ name: 'shop_close' })).toEqual({
    isError: true,
    content: [{ type: 'text', text: '"closed"' }],
  })
})

test.each([
  ['{', { id: null, error: { code: -32_700 } }],
  ['[]', { id: null, error: { code: -32_600 } }],
  ['{"id":1,"method":"ping"}', { id: 1, error: { code: -32_600 } }],
  ['{"jsonrpc":"2.0","id":"a","method":"resources/list"}', { id: 'a', error: { code: -32_601 } }],
  [
    '[{"jsonrpc":"2.0","method":"notifications/initialized"},{"jsonrpc":"2.0","id":0,"method":"ping"}]',
    [{ id: 0, result: {} }],
  ],
])('responds to %s as JSON-RPC prescribes', async (body, expected) => {
  expect(await (await service.fetch('/api/v1/mcp/shop', { method: 'POST', body })).json()).toMatchObject(
    expected,
  )
})
