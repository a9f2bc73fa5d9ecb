// Outages of an app's code that no ordinary ask reports, under default healing in simulated time.
import { defineActor, defineApp, defineEntity, defineQueue, defineWorkflow } from 'troupe'
import { expect, test } from 'vitest'
import { simulateNode } from '../../../bench/healing/simulated-node.ts'
import { decide } from '../../../node/apps/access-decision.ts'
import { spansProbe } from '../../../node/commands/admin/tracing/spans.ts'
import { countedView } from '../../../node/features/live-views/counted-view.ts'
import { serveInProcess } from '../../support/serve.ts'

type Setup = (node: any, isBad: () => boolean) => Promise<(key: string) => unknown>

const bugIf = (isBad: boolean) => (isBad ? (undefined as any).field : true)
const entity = (spec: object) =>
  defineEntity('shop', { state: () => ({ count: 0 }), on: { go: ({ state }) => ++state.count }, ...spec })
const ruled = async (node: any, allows: () => boolean) => {
  await node.apps.add(
    defineApp({
      name: 'shop',
      entities: [entity({})],
      access: { shop: { role: 'user', messages: ['go'], allows } },
    }),
  )
  return (id: string) =>
    decide(node, {
      caller: { id, kind: 'user', roles: ['user'] },
      operation: 'message',
      path: `shop/${id}`,
      message: { action: 'ask', name: 'go', payload: null },
    })
}

const outages: Record<string, Setup> = {
  'shop rule fail with request-failed': (node, isBad) => ruled(node, () => bugIf(isBad())),
  'shop rule fail with access-denied': (node, isBad) => ruled(node, () => !isBad()),
  'shop view fail': async (node, isBad) => async (key) =>
    countedView(node.runtime.host, { path: `shop/${key}`, definition: entity({}) }, () => bugIf(isBad()))(
      key,
    ),
  async 'step charge of shop fail'(node, isBad) {
    const charge = () => (isBad() ? Promise.reject(new Error('503')) : undefined)
    const shop = defineWorkflow('shop', (flow) =>
      flow.step('charge', charge, { retry: { attemptsMax: 1_000 } }),
    )
    node.entities(shop)
    return (key) => node.entity(shop, key).ask('start')
  },
  async 'The queue is blocked'(node, isBad) {
    const queue = defineQueue('mail', { concurrency: 1 })
    node.entities(queue)
    const shop = defineWorkflow('shop', (flow) =>
      flow.step('send', () => (isBad() ? new Promise(() => {}) : undefined), { queue }),
    )
    node.entities(shop)
    return (key) => node.entity(shop, key).ask('start')
  },
  async 'requests to shop fail with handler-failed'(node, isBad) {
    const shop = entity({ on: { go: () => bugIf(isBad()) } })
    node.entities(shop)
    return (key) =>
      node.transact([node.entity(shop, key), node.entity(shop, 'other')], (one: any) => one.ask('go'))
  },
  async 'waits for a bug fix'(node, isBad) {
    const shop = entity({
      on: {
        go: (self: any) => self.after(1, 'due', undefined, { durable: true }),
        due: () => bugIf(isBad()),
      },
    })
    node.entities(shop)
    return (key) => node.entity(shop, key).ask('go')
  },
  async 'cannot be indexed'(node, isBad) {
    // An entity would undo the message. A durable actor stores its event.
    const shop = defineActor('shop', {
      state: () => ({}),
      index: () => ({ isOpen: bugIf(isBad()) }),
      events: { gone() {} },
      on: { go: (self) => self.persist('gone') },
    })
    await node.apps.add(defineApp({ name: 'shop', entities: [shop] }))
    return (key) => node.entity(shop, key).ask('go')
  },
  async 'mailbox-full'(node, isBad) {
    const slow = () => new Promise((resolve) => node.clock.alarm(node.clock.now() + 200, resolve))
    const shop = entity({ on: { go: () => (isBad() ? slow() : undefined) } })
    node.entities(shop)
    return () => Promise.allSettled(Array.from({ length: 30 }, () => node.entity(shop, 'one').ask('go')))
  },
}

test.each(Object.keys(outages))('reports "%s", and repairs nothing', async (text) => {
  await using simulation = await simulateNode()
  let isBad = false
  const request = await outages[text]!(simulation.node, () => isBad)
  simulation.every(1_000, (id) => request(`k${id}`))
  await simulation.run(25)
  expect(await simulation.incidents()).toEqual([])
  isBad = true
  await simulation.run(text.includes('queue') ? 60 : 30)
  const incidents = await simulation.incidents()
  expect(JSON.stringify(incidents.map(({ cause, effects }) => [cause.summary, effects]))).toContain(text)
  // A handler that throws gets the proposal of a breaker, however it is reached.
  const others = incidents.filter(({ cause }) => cause.failures?.code !== 'handler-failed')
  expect(others.flatMap(({ attempts }) => attempts)).toEqual([])
})

test('a traffic spike in which nothing fails raises no alert', async () => {
  await using simulation = await simulateNode()
  const shop = defineActor('shop', { on: { go: () => simulation.sleep(20) } })
  let requests = 2
  simulation.every(1_000, () =>
    Promise.all(Array.from({ length: requests }, () => simulation.node.entity(shop, 'one').ask('go'))),
  )
  await simulation.run(70)
  requests = 40
  await simulation.run(90)
  expect(simulation.alerts).toEqual([])
})

test('a route counts under its pattern, and fails only with a status from 500', async () => {
  const routes = (http: any) =>
    void http.get('/receipt/:status', ({ params }: any, reply: any) =>
      reply.code(Number(params.status)).send(bugIf(params.status === '500')),
    )
  await using service = await serveInProcess({ apps: [defineApp({ name: 'shop', routes })], log: false })
  for (const status of [200, 404, 500, 503])
    expect((await service.fetch(`/receipt/${status}`)).status).toBe(status)
  const { operations = [] } = await service.node.admin.latencies()
  expect(operations.filter(({ name }) => name === '(route)')).toMatchObject([
    { subject: 'GET /receipt/:status', succeeded: 2, faults: [{ count: 2, isError: true }] },
  ])
})

test('a breaker refuses a keyed ask, whose retry runs after the recovery', async () => {
  await using simulation = await simulateNode('off')
  let isBad = true
  const ref = simulation.node.entity(entity({ on: { go: () => bugIf(isBad) } }), 'one')
  const ask = (idempotencyKey: string) =>
    ref.ask('go', undefined, { idempotencyKey }).catch(({ code }) => code)
  await ask('first')
  await simulation.node.admin.guard([{ kind: 'breaker', definition: 'shop' }], 60_000)
  for (let index = 0; index < 11; index++) expect(await ask(`k${index}`)).toBe('handler-failed')
  expect(await ask('last')).toBe('circuit-open')
  isBad = false
  await simulation.run(2)
  expect(await ask('last')).toBe(true)
})

test("a failed run's trace has its steps and its error", async () => {
  await using simulation = await simulateNode('off')
  const spans = (leaseMs: number) =>
    spansProbe.run(simulation.node, { key: 'traceparent', prefix: '', ratio: 1, leaseMs }, {} as any).spans
  const shop = defineWorkflow('shop', (flow) =>
    flow.step('charge', () => Promise.reject(new Error('503')), { retry: { attemptsMax: 1 } }),
  )
  spans(60_000)
  await simulation.node.entity(shop, 'one').ask('start')
  await simulation.run(1)
  const all = spans(0)
  const { traceId } = all.find(({ message }) => message === 'start')!
  expect(all.filter(({ error }) => error === 'step-failed')).toMatchObject([
    { message: 'step charge', traceId },
    { message: 'run', traceId },
  ])
})
