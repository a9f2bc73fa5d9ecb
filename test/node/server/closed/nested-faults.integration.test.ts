// Troupe's refusal of an operation of the app's code is for the log, wherever that code runs.
import { defineApp, defineCommand, defineEntity, defineRead, defineWorkflow, Fault, param } from 'troupe'
import { expect, test } from 'vitest'
import { z } from 'zod'
import { serveInProcess } from '../../../support/serve.ts'

const other = 'gus@globex.example'
const vault = defineEntity('vault', {
  state: () => ({ gold: 0 }),
  index: (state) => state,
  creates: ['make'],
  on: {
    make() {},
    put() {},
    refuse() {
      throw new Fault('entity-unknown', 'The vault is closed')
    },
  },
})
const operations = {
  'message-unknown': (node) => node.entity(vault, other).ask('nope'),
  'entity-unknown': (node) => node.entity(vault, `x${other}`).ask('put'),
  'entity-exists': (node) => node.entity(vault, other).ask('make'),
  'name-invalid': (node) => node.entity(vault, other.repeat(30)).ask('put'),
  'query-invalid': (node) => node.query(vault, { where: { [other]: 1 } }),
  own: (node) => node.entity(vault, other).ask('refuse'),
}
const run = (node, how) => operations[how](node)
const desk = defineEntity('desk', {
  state: () => ({}),
  readOnly: ['read', 'list'],
  interceptors: [({ self, name, payload }, next) => (name === 'guarded' ? run(self, payload) : next())],
  accepts: { guarded: z.string(), write: z.string(), read: z.string(), list: z.string() },
  on: {
    write: run,
    guarded() {},
    read: run,
    async *list(self, how) {
      yield await run(self, how)
    },
    pass: (self) => self.forward(self.entity(vault, `x${other}`), 'put'),
  },
})
const job = defineWorkflow('job', (flow) => flow.ask(vault, `x${other}`, 'put'))
const app = defineApp({
  name: 'desks',
  entities: [vault, desk, job],
  auth: () => ({ authenticate: (id) => ({ id, kind: 'user', roles: id === 'operator' ? ['view'] : [] }) }),
  commands: [
    defineCommand({
      name: 'go',
      summary: 'Run an operation.',
      role: 'user',
      parameters: { how: param.text('the operation') },
      run: ({ how }, { node }) => run(node, how),
    }),
    defineRead({ name: 'sum', role: 'user', run: (_, reader) => run(reader, 'query-invalid') }),
  ],
  routes: (http, { node }) =>
    void http.get('/go/:how', { config: { role: 'public' } }, ({ params }) => run(node, params.how)),
  access: {
    desk: { role: 'user', messages: ['guarded', 'write', 'read', 'list', 'pass'] },
    job: { role: 'user', messages: ['start', 'ended', 'status'] },
    vault: [
      {
        role: 'user',
        messages: ['put'],
        allows: ({ key, entity }) => key === 'mine' || run({ entity }, key),
      },
      { role: 'user', query: ({ caller }) => (caller.id === 'ada' ? {} : undefined) },
    ],
  },
})

async function serve() {
  const lines = []
  const log = { level: 'error', sink: (line) => void lines.push(JSON.stringify(line)) }
  const service = await serveInProcess({ apps: [app], log })
  await service.node.entity(vault, other).ask('make')
  async function expectHidden(fault, code, logged = 'Cannot') {
    expect(fault).toMatchObject({ code, message: expect.stringContaining('(reference ') })
    expect(JSON.stringify(fault)).not.toContain('globex')
    await expect.poll(() => lines.find((line) => line.includes(fault.details.reference))).toContain(logged)
  }
  return { ...service, expectHidden }
}

const caught = (promise) => promise.catch((fault) => fault)

async function faultsOf(service, how) {
  const client = service.client('ada')
  const entity = client.entity('desk', 'one')
  return [
    await caught(entity.ask('write', how)),
    await caught(entity.ask('write', how, { idempotencyKey: how })),
    await caught(entity.ask('write', how, { idempotencyKey: how })),
    await caught(entity.ask('read', how)),
    await caught(entity.ask('guarded', how)),
    await caught(Array.fromAsync(entity.stream('list', how))),
    await caught(client.call('go', { how })),
    (await (await fetch(`${service.url}/go/${how}`)).json()).error,
    ...(how === 'query-invalid' ? [] : [await caught(client.entity('vault', how).ask('put'))]),
  ]
}

test.each(Object.keys(operations).filter((how) => how !== 'own'))(
  'a user gets a reference for a nested %s',
  async (code) => {
    await using service = await serve()
    for (const fault of await faultsOf(service, code)) await service.expectHidden(fault, code)
    expect((await caught(service.client('operator').call('go', { how: code }))).message).toContain('"vault')
  },
)

test('so does the user of a forward, a read and a run', async () => {
  await using service = await serve()
  const client = service.client('ada')
  await service.expectHidden(
    await caught(client.entity('desk', 'one').ask('pass')),
    'entity-unknown',
    'globex',
  )
  await service.expectHidden(await caught(client.call('sum', {})), 'query-invalid', 'globex')
  const watch = client.watchRead('sum')
  await expect.poll(() => watch.state.error).toBeDefined()
  await service.expectHidden(watch.state.error, 'query-invalid', 'globex')
  const started = client.entity('job', 'one')
  await started.ask('start')
  await expect.poll(async () => (await started.ask('status')).fault).toBeDefined()
  expect(JSON.stringify(await started.ask('status'))).not.toContain('globex')
})

test("the inner entity's own fault and the refusal of the user's own request keep their text", async () => {
  await using service = await serve()
  for (const fault of await faultsOf(service, 'own')) expect(fault.message).toBe('The vault is closed')
  const client = service.client('ada')
  await expect(client.entity('vault', 'mine').ask('put')).rejects.toThrow('"vault/mine": it does not exist')
  await expect(client.entity('desk', 'one').ask('write', 5)).rejects.toThrow('invalid payload')
  await expect(client.query('vault', { where: { silver: 1 } })).rejects.toThrow('no field "silver"')
  await expect(client.entity('job', 'none').ask('status')).rejects.toThrow('"job/none"')
})

test("a rule's query function that returns nothing is logged as the rule's mistake", async () => {
  await using service = await serve()
  const fault = await caught(service.client('bob').query('vault', {}))
  await service.expectHidden(fault, 'query-invalid', 'function in the access rule')
})
