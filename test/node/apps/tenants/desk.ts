// A help desk that checks nothing by hand. Its code uses whatever key or tenant a client gives it.
import { once } from 'node:events'
import {
  defineApp,
  defineCommand,
  defineEntity,
  defineQueue,
  defineRead,
  defineWorkflow,
  param,
  topic,
} from 'troupe'
import { z } from 'zod'
import { attempt } from './reaches.ts'

export const org = defineEntity('org', {
  state: () => ({ members: {} as Record<string, string> }),
  creates: ['found'],
  accepts: { found: z.undefined(), admit: z.tuple([z.string(), z.string().nullable()]) },
  view: ({ members }, viewer) => ({ members, roles: viewer.tenantRoles }),
  on: {
    found: ({ state, metadata }) => void (state.members[metadata.caller] = 'owner'),
    close: (self) => self.forget(),
    admit({ state }, [user, role]) {
      if (role === null) delete state.members[user]
      else state.members[user] = role
    },
  },
})

const reach = z.object({ way: z.string(), key: z.string() })

export const ticket = defineEntity('ticket', {
  state: () => ({ text: '', points: 0, tags: [] as string[] }),
  events: {
    written: (state, text: string) =>
      void Object.assign(state, { text, points: text?.length, tags: ['open'] }),
  },
  index: ({ text, points, tags }) => ({ text: text.trim(), points, tags }),
  orders: [['tags', 'points']],
  search: ({ text }) => text,
  view: ({ text }) => text,
  accepts: { write: z.string() },
  readOnly: ['read', 'lines'],
  on: {
    async write(self, text) {
      void self.persist('written', text)
      await topic(self.path).publish(self, text)
    },
    read: ({ state }) => state.text,
    async *lines({ state }) {
      yield await state.text
    },
    touch() {},
  },
})

const toolsOf = (self) => ({
  ...self.node,
  transact: self.node.transact,
  context: self,
  entity: self.entity.bind(self),
  lookup: self.lookup.bind(self),
  query: self.query.bind(self),
})

/** Tries a way from a handler, a task or a timer. */
const probeSpec = {
  state: () => ({ outcome: '' }),
  accepts: { handler: reach, task: reach, timer: reach, forward: reach },
  on: {
    handler: (self, wanted) => attempt(toolsOf(self), ticket, wanted),
    task: (self, wanted) => void self.task(() => attempt(toolsOf(self), ticket, wanted), { done: 'done' }),
    done: ({ state }, { value }) => void (state.outcome = value),
    timer: (self, wanted) => self.after(0, 'due', wanted),
    async due(self, wanted) {
      self.state.outcome = await attempt(toolsOf(self), ticket, wanted)
    },
    forward: (self, { key }) => self.forward(self.entity(ticket, key), 'read'),
    outcome: ({ state }) => state.outcome,
  },
}
export const probe = defineEntity('probe', probeSpec)
export const sharedProbe = defineEntity('shared-probe', probeSpec)
export const globalProbe = defineEntity('global-probe', probeSpec)

export const person = defineEntity('person', {
  state: () => ({ visits: 0 }),
  index: (state) => state,
  on: { visit: ({ state }) => ++state.visits },
})

export const slots = defineQueue('slots', { concurrency: 2, perKey: { concurrency: 1 } })
export const wait = defineWorkflow('wait', (flow) => flow.waitFor('go'), { queue: slots })
export const queued = defineWorkflow('queued', (flow, text: string) =>
  flow.step('hold', ({ signal }) => once(signal, 'abort').then(() => undefined), {
    queue: slots,
    key: `${flow.tenant}/${text}`,
  }),
)
export const greeting = defineWorkflow('greeting', async (flow) => {
  await flow.sleep('pause', 1_200)
  return `hello from "${flow.tenant}"`
})

export const job = defineWorkflow(
  'job',
  async (flow, { way, key }) => {
    if (way === 'flow.ask') return await flow.ask(ticket, key, 'read')
    if (way === 'flow.transact') return await flow.transact('both', [[ticket, key]], (one) => one.ask('read'))
    if (way === 'flow.child') return await flow.child(job, key, { way: 'tenant', key: '' })
    if (way === 'shared child') return await flow.child(greeting, key)
    if (way === 'tenant') return flow.tenant
    if (way === 'erase own tenant')
      return await flow.step('erase', ({ node }) => node.admin.eraseTenant(flow.tenant))
    return await flow.step('try', (step) =>
      attempt({ ...step, ...step.node, node: undefined, context: step.node }, ticket, { way, key }),
    )
  },
  { accepts: { start: reach } },
)

const toolsOfNode = (node) => ({
  context: node,
  node,
  admin: node.admin,
  groups: node.groups,
  transact: node.transact,
  ...Object.fromEntries(['entity', 'lookup', 'query', 'spawn'].map((name) => [name, node[name].bind(node)])),
})

const parameters = { way: param.text('way'), key: param.text('key') }
const trying = (name, gate) =>
  defineCommand({
    name,
    summary: 'Try.',
    ...gate,
    parameters,
    run: (input, { node }) => attempt(toolsOfNode(node), ticket, input),
  })
const listed = ({ rows }) => rows.map(({ key, fields }) => `${key}=${fields.text}`).toSorted()
const anyQuery = z.object({ query: z.any() })

/** How often each tenant's watched reads have run. */
export const runs: string[] = []

const commands = [
  trying('try', { role: 'agent' }),
  trying('try any', { role: 'user', tenant: 'any' }),
  trying('try none', { role: 'user' }),
  trying('try all', { role: 'user', tenant: 'all' }),
  defineCommand({
    name: 'try stream',
    summary: 'Try.',
    role: 'agent',
    parameters,
    async *run(input, { node }) {
      yield 'first'
      yield await attempt(toolsOfNode(node), ticket, input)
    },
  }),
  defineCommand({
    name: 'found',
    summary: 'Create a tenant with its first ticket.',
    role: 'user',
    tenant: 'any',
    async run(_, { node, tenant }) {
      await node.entity(org, tenant).ask('found')
      await node.entity(ticket, tenant).ask('touch')
    },
  }),
  defineCommand({
    name: 'write',
    summary: 'Write a ticket.',
    role: 'agent',
    http: { method: 'PUT', path: '/orgs/:tenant/tickets' },
    parameters: { key: param.text('key'), text: param.text('text') },
    run: ({ key, text }, { node }) => node.entity(ticket, key).ask('write', text),
  }),
  defineCommand({
    name: 'visit',
    summary: 'Count a visit.',
    role: 'viewer',
    run: (_, { node, caller }) => node.entity(person, caller.id).ask('visit'),
  }),
  defineRead({
    name: 'get',
    role: 'viewer',
    input: z.strictObject({ key: z.string() }),
    run: async ({ key }, { get }) => (await get(ticket, key))?.text ?? '',
  }),
  defineRead({
    name: 'list',
    role: 'viewer',
    async run(_, { query, tenant }) {
      runs.push(`list ${tenant}`)
      return listed(await query(ticket))
    },
  }),
  defineRead({
    name: 'count',
    role: 'viewer',
    async run(_, { query, tenant }) {
      runs.push(`count ${tenant}`)
      return (await query(ticket, { sum: 'points' })).sum
    },
  }),
  defineRead({
    name: 'search',
    role: 'viewer',
    result: z.array(z.string()),
    async run(_, { sql, tenant }) {
      runs.push(`search ${tenant}`)
      const rows = await sql`with ticket as (from ticket) select a._key || '=' || b.text as line
        from ticket a join ticket b using (_key) where (select count(*) from ticket) > 0`
      return rows.map(({ line }) => line).toSorted()
    },
  }),
  defineRead({
    name: 'query',
    role: 'viewer',
    input: anyQuery,
    run: (input, { query }) => query(ticket, input.query),
  }),
  defineRead({ name: 'roles', role: 'viewer', run: (_, { tenantRoles }) => tenantRoles }),
  ...Object.entries({
    sql: { role: 'viewer' },
    'sql none': { role: 'user' },
    'sql all': { role: 'user', tenant: 'all' },
  }).map(([name, gate]) =>
    defineRead({
      name,
      ...gate,
      input: z.object({ text: z.string() }),
      run: ({ text }, { sql }) => sql(Object.assign([text], { raw: [text] })),
    }),
  ),
]

export const desk = defineApp({
  name: 'desk',
  tenants: {
    entity: org,
    roles: { viewer: {}, agent: { includes: ['viewer'] }, owner: { includes: ['agent'] } },
    roleOf: (state, id) => state.members[id],
    sharedTopics: ['news/*'],
  },
  entities: [
    org,
    ticket,
    probe,
    job,
    wait,
    queued,
    slots,
    { definition: greeting, tenant: 'none' },
    { definition: person, tenant: 'none' },
    { definition: sharedProbe, tenant: 'none' },
    { definition: globalProbe, tenant: 'all' },
  ],
  access: {
    org: [
      { role: 'viewer', watch: true },
      { role: 'owner', messages: ['admit'] },
    ],
    ticket: [
      {
        role: 'viewer',
        messages: ['read', 'lines'],
        watch: true,
        query: true,
        events: ['written'],
        topic: true,
        presence: true,
      },
      { role: 'agent', messages: ['write'] },
    ],
    probe: {
      role: 'user',
      tenant: 'any',
      messages: ['outcome'],
      allows: ({ entity, key }) =>
        entity(ticket, key.split(' ')[1])
          .ask('touch')
          .then(() => true),
    },
    job: { role: 'agent', messages: ['start', 'ended'] },
  },
  // A pattern that matches a tenant's type too.
  expose: [{ role: 'user', path: '*/*', messages: ['touch'] }],
  commands,
  routes(http, { node }) {
    const run = ({ query, body }) => attempt(toolsOfNode(node), ticket, body ?? query)
    http.get('/orgs/:tenant/ticket', { config: { role: 'viewer' } }, ({ query }) =>
      node
        .entity(ticket, query.key)
        .ask('read')
        .then((text) => ({ text })),
    )
    http.post('/orgs/:tenant/try', { config: { role: 'agent' } }, run)
    http.post(
      '/orgs/:tenant/hook',
      { config: { role: 'agent' }, preHandler: async (request, reply) => reply.send(await run(request)) },
      () => 'unused',
    )
    http.post('/try', { config: { role: 'public' } }, run)
    http.post('/try-all', { config: { role: 'public', tenant: 'all' } }, run)
  },
  sockets: {
    '/orgs/:tenant/socket': {
      role: 'agent',
      open: (socket, { app }) =>
        socket.on(
          'message',
          (frame) =>
            void attempt(toolsOfNode(app.node), ticket, JSON.parse(String(frame))).then((outcome) =>
              socket.send(outcome),
            ),
        ),
    },
  },
})
