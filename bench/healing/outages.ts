// A total outage of each way to do work, and how soon and how often it is reported.
import { Fault, defineActor, defineApp, defineCommand, definePool, defineWorkflow } from 'troupe'
import { simulateNode } from './simulated-node.ts'
import type { ReplyId, Node, TaskDone, TaskFailed } from 'troupe'
import type { IncidentDetail } from 'troupe/healing'

interface Dependency {
  readonly call: () => Promise<void>
  readonly hang: () => Promise<void> | undefined
}

/** Sets an application up, and returns its request. */
type Outage = (node: Node, dependency: Dependency) => Promise<(key: string) => unknown>

const entities = (node: Node, go: () => unknown, name = 'shop'): ((key: string) => Promise<unknown>) => {
  const shop = defineActor(name, { on: { go } })
  return (key) => node.entity(shop, key).ask('go')
}

const failWith = (code: string, call: Dependency['call']) => (): Promise<void> =>
  call().catch(() => Promise.reject(new Fault(code, 'The server refuses', { hint: 'Retry.' })))

async function command(node: Node, run: () => unknown): Promise<() => unknown> {
  const commands = [defineCommand({ name: 'shop quote', summary: 'Get a quote.', role: 'view', run })]
  await node.apps.add(defineApp({ name: 'shop', commands }))
  return () => node.apps.call('shop quote')
}

export const outages: Readonly<Record<string, Outage>> = {
  ask: async (node, { call }) => entities(node, call),
  expiry: async (node, { hang }) => entities(node, hang),
  'own fault code': async (node, { call }) => entities(node, failWith('no-rates', call)),
  command: (node, { call }) => command(node, call),
  'hung command': (node, { hang }) => command(node, hang),
  async tell(node, { call }) {
    const shop = defineActor('shop', { on: { go: call } })
    return (key) => node.entity(shop, key).tell('go')
  },
  async 'one of two messages'(node, { call }) {
    const ref = await node.spawn(
      defineActor('shop', { on: { go: failWith('smtp-unavailable', call), read() {} } }),
      'one',
    )
    return () => Promise.all([ref.ask('go'), ...Array.from({ length: 20 }, () => ref.ask('read'))])
  },
  async 'hung singleton'(node, { hang }) {
    const ref = await node.spawn(defineActor('shop', { on: { go: hang } }), 'one')
    return () => ref.ask('go')
  },
  async 'deferred reply'(node, { call }) {
    const shop = defineActor('shop', {
      on: {
        go: (self) => self.task(call, { done: 'done', failed: 'failed', context: self.defer() }),
        done: (self, { context }: TaskDone<void, ReplyId<string>>) => self.reply(context, 'ok'),
        failed: (self, { context, fault }: TaskFailed<ReplyId<string>>) => self.reject(context, fault),
      },
    })
    return (key) => node.entity(shop, key).ask('go')
  },
  async stream(node, { call }) {
    const shop = defineActor('shop', {
      on: {
        async *go() {
          yield 1
          await call()
        },
      },
    })
    return (key) => Array.fromAsync(node.entity(shop, key).stream('go'))
  },
  async run(node, { call }) {
    const shop = defineWorkflow('shop', (flow) => flow.step('label', call, { retry: { attemptsMax: 1 } }))
    node.entities(shop)
    return (key) => node.entity(shop, key).ask('start', undefined)
  },
  async start(node, { call }) {
    const shop = defineActor('shop', { started: call, on: { go() {} } })
    return (key) => node.entity(shop, key).ask('go')
  },
  async pool(node, { call }) {
    const worker = defineActor('shop', { on: { go: failWith('bank-down', call) } })
    const ref = await node.spawn(definePool('shops', { worker, size: 3 }), 'pool')
    return () => ref.ask('go')
  },
  async 'chain of calls'(node, { call }) {
    let id = 0
    const bank = entities(node, call, 'bank')
    const shop = entities(node, async () => await bank(`k${id++}`))
    return await command(node, () => shop(`k${id++}`))
  },
  async 'shared database'(node, { call }) {
    const requests = ['shop', 'cart', 'stock', 'user'].map((name) => entities(node, call, name))
    return (key) => Promise.all(requests.map((request) => request(key)))
  },
}

export interface OutageResult {
  readonly alertedMs: number
  readonly alerts: readonly string[]
  /** After the recovery. */
  readonly incidents: readonly IncidentDetail[]
}

/** A healthy minute, a minute of outage, and 80 s of recovery. */
export async function runOutage(outage: Outage, everyMs: number): Promise<OutageResult> {
  await using simulation = await simulateNode()
  const { node, alerts } = simulation
  const recovery = Promise.withResolvers<void>()
  let isDown = false
  const request = await outage(node, {
    call: () => (isDown ? Promise.reject(new Error('connect ECONNREFUSED')) : Promise.resolve()),
    hang: () => (isDown ? recovery.promise : undefined),
  })
  simulation.every(everyMs, (index) => request(`k${index}`))
  await simulation.run(60)
  isDown = true
  const startMs = node.clock.now()
  await simulation.run(60)
  isDown = false
  recovery.resolve()
  await simulation.run(80)
  return {
    alertedMs: (alerts[0]?.atMs ?? Infinity) - startMs,
    alerts: alerts.map(({ title }) => title),
    incidents: await simulation.incidents(),
  }
}
