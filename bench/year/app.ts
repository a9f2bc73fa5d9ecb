// The measured app. After any cycle its live data is the same: a few counters.
import { randomUUID } from 'node:crypto'
import {
  defineActor,
  defineApp,
  defineCommand,
  defineEntity,
  defineWorkflow,
  param,
  topic,
  workflowResult,
} from 'troupe'
import { readHeaps } from './probe.ts'
import type { App, Node } from 'troupe'

const patient = { timeoutMs: 60_000 }

const cart = defineEntity('cart', {
  state: () => ({ items: 0 }),
  events: { added: (state) => void state.items++ },
  index: ({ items }) => ({ items }),
  view: ({ items }) => items,
  on: {
    add: (self) => self.persist('added'),
    get: ({ state }) => state.items,
    close: (self) => self.forget(),
  },
})

const counter = defineEntity('counter', {
  state: () => ({ count: 0 }),
  index: ({ count }) => ({ count }),
  on: {
    add: ({ state }) => ({ count: ++state.count }),
    notify: (self, key: string) => self.entity(cart, key).tell('close', undefined, { reliable: true }),
    later: (self, key: string) => self.after(5, 'add', undefined, { key, durable: true }),
  },
})

const room = defineEntity('room', {
  state: () => ({}),
  connections: { graceMs: 100 },
  on: { connected() {} },
})

const order = defineWorkflow(
  'order',
  async (flow) => {
    for (const key of ['stock', 'till', 'post']) await flow.ask(counter, key, 'add')
  },
  { retainMs: 86_400_000 },
)

const crasher = defineActor('crasher', {
  on: {
    crash(): void {
      throw new TypeError('A planted bug')
    },
  },
})

async function visit(node: Node): Promise<void> {
  const ref = node.entity(cart, randomUUID())
  for (const name of ['add', 'close'] as const) await ref.ask(name, undefined, patient)
}

let projection: Promise<unknown> | undefined

/** The key is one of twenty. */
const cycles: Readonly<Record<string, (node: Node, key: string) => Promise<unknown>>> = {
  write: (node, key) => node.entity(counter, key).ask('add', undefined, patient),
  passivate: (node) => node.entity(cart, randomUUID()).ask('get', undefined, patient),
  forget: visit,
  key: (node, key) =>
    node.entity(counter, key).ask('add', undefined, { ...patient, idempotencyKey: randomUUID() }),
  retry: (node, key) => node.entity(counter, key).ask('add', undefined, { retry: true }),
  transaction: (node, key) =>
    node.transact(
      [node.entity(counter, key), node.entity(counter, `${key}b`)],
      async (a, b) => [await a.ask('add'), await b.ask('add')],
      { retry: true },
    ),
  receiver: (node, key) => node.entity(counter, key).ask('notify', randomUUID(), patient),
  timer: (node, key) => node.entity(counter, key).ask('later', randomUUID(), patient),
  query: (node) => node.query(counter, { where: { count: { gte: Math.random() } }, limit: 5, ...patient }),
  async run(node) {
    const ref = node.entity(order, randomUUID())
    await ref.ask('start', undefined, patient)
    await workflowResult(ref)
  },
  async topic(node) {
    const [news, heard] = [topic<number>(randomUUID()), Promise.withResolvers<number>()]
    const stop = await news.listen(node, heard.resolve)
    await news.publish(node, 1)
    await heard.promise
    await stop()
  },
  async crash(node) {
    const ref = await node.spawn(crasher)
    await ref.ask('crash', undefined, patient).catch(() => undefined)
    ref.stop()
  },
  async projection(node) {
    projection ??= node.project({
      name: 'items',
      scope: 'cluster',
      actor: 'cart/*',
      state: () => ({ count: 0 }),
      on: { added: (state) => void state.count++ },
    })
    await projection
    await visit(node)
  },
}

const cycle = defineCommand({
  name: 'cycle',
  summary: 'Run a cycle once for each of twenty keys.',
  role: 'admin',
  parameters: { name: param.text('the cycle') },
  async run({ name }, { node }) {
    const run = cycles[name]
    if (run === undefined) throw new Error(`There is no cycle "${name}"`)
    return (await Promise.all(Array.from({ length: 20 }, (_, key) => run(node, `k${key}`)))).length
  },
})

export const app: App = defineApp({
  name: 'year',
  entities: [counter, cart, room, order].map((definition) => ({ definition, idleMs: 500 })),
  actors: [crasher],
  access: { room: { role: 'user', presence: true }, cart: { role: 'user', watch: true } },
  commands: [
    cycle,
    defineCommand({ name: 'heaps', summary: 'Measure the live heaps.', role: 'admin', run: readHeaps }),
    defineCommand({
      name: 'buy',
      summary: 'Count a sale.',
      role: 'user',
      run: (_, { node }) => node.entity(counter, 'sales').ask('add', undefined, patient),
    }),
  ],
})
