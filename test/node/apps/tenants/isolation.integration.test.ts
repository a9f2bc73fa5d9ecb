// What one tenant does, or fails to do, has no effect on another.
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { identity } from 'troupe/identity'
import { org, runs, ticket, wait } from './desk.ts'
import { codeOf, serveDesk } from './served-desk.ts'

let desk, ann, bob
const write = (key, text) => desk.node.entity(ticket, key).ask('write', text)
const eventually = (check) => vi.waitFor(check, { timeout: 20_000, interval: 10 })

beforeAll(async () => {
  desk = await serveDesk()
  await desk.found('acme', { ann: 'owner' })
  await desk.found('bolt', { bob: 'owner' })
  await write('acme/1', '7')
  await write('bolt/1', 'secret')
  ;[ann, bob] = [desk.user('ann').client, desk.user('bob').client]
})
afterAll(() => desk[Symbol.asyncDispose]())

test('a statement meets no row of another tenant, and can name no other table', async () => {
  const run = (text) => ann.call('sql', { tenant: 'acme', text })
  for (const condition of [
    'text::int = 7',
    "if(text = '7', true, error(text))",
    "text::int = 7 or _tenant = 'bolt'",
  ])
    expect(await run(`select _key from ticket where ${condition}`)).toEqual([{ _key: 'acme/1' }])
  expect(await run('select max(text) as text, count(*) as count from ticket')).toEqual([
    { text: '7', count: 1 },
  ])
  const refused = [
    'from every.ticket',
    'select stats(text) from ticket',
    "select getvariable('tenant')",
    "from query_table('every.ticket')",
    'from "every.ticket"',
    'summarize every.ticket',
  ]
  for (const text of [...refused, 'select _key from ticket order by tags'])
    expect([text, await codeOf(run(text))]).toEqual([text, 'query-invalid'])
  expect(await codeOf(run('from "troupe.erased-tenant"'))).toBe('tenant-denied')
  expect(await codeOf(ann.call('sql none', { text: 'from ticket' }))).toBe('tenant-denied')
  expect(await ann.call('sql none', { text: 'from person' })).toEqual([])
  const text = 'select _tenant from ticket order by 1'
  expect(await ann.call('sql all', { text })).toEqual([{ _tenant: 'acme' }, { _tenant: 'bolt' }])
  expect((await desk.node.apps.call('sql all', { text })).length).toBe(2)
})

test('a query names its tenant, unless an operator asks', async () => {
  expect(await codeOf(ann.query('ticket'))).toBe('argument-missing')
  expect((await desk.administrator().client.query('ticket')).rows.length).toBe(2)
  expect((await desk.user('olga', ['view']).client.query('ticket', { tenant: 'bolt' })).rows.length).toBe(1)
  expect((await ann.query('ticket', { tenant: 'acme', where: { $tenant: 'bolt' } })).rows).toEqual([])
})

test("a write reruns only its own tenant's watches", async () => {
  const names = ['list', 'count', 'search']
  using cleanup = new DisposableStack()
  const watch = (client, tenant) => names.map((name) => cleanup.use<any>(client.watchRead(name, { tenant })))
  const [own, foreign] = [watch(ann, 'acme'), watch(bob, 'bolt')]
  const settle = async (text) => {
    await write('acme/2', text)
    await eventually(() =>
      expect(own.map(({ state }) => state.value)).toEqual([
        ['acme/1=7', `acme/2=${text}`],
        text.length + 1,
        ['acme/1=7', `acme/2=${text}`],
      ]),
    )
  }
  await Promise.all(foreign.map((one) => one.caughtUp()))
  for (const text of ['a', 'bb']) await settle(text)
  runs.length = 0
  for (const text of ['ccc', 'dddd']) await settle(text)
  expect(new Set(runs)).toEqual(new Set(names.map((name) => `${name} acme`)))
})

test('a removal ends what is open, and a new role changes a view', async () => {
  await desk.node.entity(org, 'acme').ask('admit', ['pat', 'agent'])
  const pat = desk.user('pat').client
  using view = pat.entity('org', 'acme').watch()
  using roles = pat.watchRead('roles', { tenant: 'acme' })
  using list = pat.watchRead('list', { tenant: 'acme' })
  using rows = pat.watchQuery('ticket', { tenant: 'acme' })
  await Promise.all([view, roles, list, rows].map((one) => one.caughtUp()))
  await desk.node.entity(org, 'acme').ask('admit', ['pat', 'viewer'])
  await eventually(() =>
    expect([view.state.value?.roles, roles.state.value]).toEqual([['viewer'], ['viewer']]),
  )
  await desk.node.entity(org, 'acme').ask('admit', ['pat', null])
  await eventually(() =>
    expect([view, roles, list, rows].map(({ state }) => state.error?.code)).toEqual(
      Array(4).fill('access-denied'),
    ),
  )
})

test('a removed member gets nothing that is written after the removal', async () => {
  await desk.node.entity(org, 'acme').ask('admit', ['kim', 'viewer'])
  const kim = desk.user('kim').client
  const [seen, ended] = [[], []]
  const own = kim.entity('ticket', 'acme/late')
  using cleanup = new DisposableStack()
  const watches = [
    own.watch(),
    kim.watchQuery('ticket', { tenant: 'acme' }),
    kim.watchRead('search', { tenant: 'acme' }),
  ]
  for (const watch of watches) cleanup.use<any>(watch).subscribe(() => seen.push(watch.state.value))
  await own.subscribe(
    (message) => seen.push(message),
    ({ code }) => ended.push(code),
  ).ready
  const readFeed = async () => {
    for await (const { payload } of own.events()) seen.push(`feed: ${payload}`)
  }
  readFeed().catch(({ code }) => ended.push(code))
  await write('acme/late', 'before')
  await eventually(() =>
    expect(seen).toEqual(
      expect.arrayContaining(['before', 'feed: before', expect.arrayContaining(['acme/late=before'])]),
    ),
  )
  await desk.node.entity(org, 'acme').ask('admit', ['kim', null])
  await write('acme/late', 'after')
  await eventually(() =>
    expect([...ended, ...watches.map(({ state }) => state.error?.code)]).toEqual(
      Array(5).fill('access-denied'),
    ),
  )
  expect(JSON.stringify(seen)).not.toContain('after')
})

test("a tenant's token has its role there and nothing else", async () => {
  const administrator = desk.administrator().client
  const { token, id } = await administrator.call('token create', {
    name: 'ci',
    tenant: 'acme',
    role: ['viewer'],
  })
  const { client, request } = desk.withToken(token)
  expect(await client.call('roles', { tenant: 'acme' })).toEqual(['viewer'])
  const refused = [
    client.call('roles', { tenant: 'bolt' }),
    client.call('write', { tenant: 'acme', key: 'acme/1', text: 'x' }),
    client.call('try none', { way: 'ask', key: 'acme/1' }),
    client.call('found', { tenant: 'new' }),
    client.call('token create', { name: 'more' }),
    ann.call('token create', { name: 'ci', tenant: 'acme', role: ['viewer'] }),
  ]
  expect(await Promise.all(refused.map(codeOf))).toEqual(refused.map(() => 'access-denied'))
  const listTools = JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'tools/list' })
  const { tools } = (await (await request('/api/v1/mcp/desk', { method: 'POST', body: listTools })).json())
    .result
  expect(tools.find(({ name }) => name === 'get').inputSchema.required).toContain('tenant')
  const tokens = (tenant) => identity(desk.node).tenantTokens(tenant)
  expect(await codeOf(tokens('acme').create({ name: 'x', role: 'admin' }))).toBe('role-invalid')
  expect(await codeOf(tokens('absent').create({ name: 'x', role: 'agent' }))).toBe('tenant-unknown')
  expect([await tokens('bolt').list(), await codeOf(tokens('bolt').revoke(id))]).toEqual([
    [],
    'token-unknown',
  ])
  await tokens('acme').revoke(id)
  expect((await request('/orgs/acme/ticket?key=acme/1')).status).toBe(401)
})

test("a queue's limit per key holds for each tenant", async () => {
  const keys = ['acme/1', 'acme/2', 'bolt/1']
  for (const key of keys) await desk.node.entity(wait, key).ask('start')
  const statuses = () =>
    Promise.all(keys.map(async (key) => (await desk.node.entity(wait, key).ask('status')).status))
  await eventually(async () =>
    expect((await statuses()).map((status) => status === 'queued')).toEqual([false, true, false]),
  )
})
