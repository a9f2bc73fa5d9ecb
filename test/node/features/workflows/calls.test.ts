// A workflow's calls of entities and children, and what clients see of its runs.
import { expect, test } from 'vitest'
import { z } from 'zod'
import { defineActor, defineApp, defineEntity, defineQueue, defineWorkflow, Fault } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { serveInProcess } from '../../../support/serve.ts'
import { openRun } from './fixture.ts'

const wallet = defineEntity('wallet', {
  state: () => ({ balance: 0 }),
  on: {
    credit: (self, amount: number) => (self.state.balance += amount),
    debit(self, amount: number) {
      if ((self.state.balance -= amount) < 0) throw new Fault('funds-low', 'Not enough money')
    },
  },
})
const bill = defineWorkflow('bill', (flow) => flow.ask(wallet, 'shop', 'credit', 1))

test('a cancellation after any commit leaves the wallets as they were', async () => {
  const pay = defineWorkflow('pay', async (flow) => {
    await flow.ask(wallet, 'ada', 'credit', 5, { compensate: 'debit' })
    await flow.ask(wallet, 'ada', 'credit', 7, { compensate: (_, { ask }) => ask(wallet, 'ada', 'debit', 7) })
    await flow.waitFor('never')
  })
  for (let point = 1; point <= 5; point++) {
    await using node = await startTestNode()
    const run = node.entity(pay, 'p')
    const { journal } = node.runtime.host.durability!
    const off = journal.onTip(() => journal.tip > point && (off(), run.tell('cancel')))
    await run.ask('start')
    await node.advance(1_000)
    expect([(await run.ask('status')).status, await node.entity(wallet, 'ada').ask('credit', 0)]).toEqual([
      'cancelled',
      0,
    ])
  }
})

test('a retry after a refusal reaches the handler again', async () => {
  await using node = await startTestNode()
  const run = node.entity(
    defineWorkflow('renew', (flow) => flow.ask(wallet, 'ada', 'debit', 5, { retry: {} })),
    'r',
  )
  await run.ask('start')
  await node.settle()
  await node.entity(wallet, 'ada').ask('credit', 5)
  await node.workflowResult(run)
  expect((await run.ask('status')).steps).toMatchObject([{ name: 'wallet.debit', attempts: 2 }])
})

test('an outage uses up no attempt of a keyed step', async () => {
  await using node = await startTestNode()
  const back = Promise.withResolvers<void>()
  const away = defineActor('away', { durable: 'state', on: { leave: () => back.promise, get: () => 1 } })
  const read = defineWorkflow('read', (flow) =>
    flow.step('get', ({ entity, idempotencyKey }) =>
      entity(away, 'a').ask('get', undefined, { idempotencyKey }),
    ),
  )
  node.entity(away, 'a').tell('leave')
  await node.entity(read, 'r').ask('start')
  await node.advance(120_000)
  back.resolve()
  expect(await node.workflowResult(node.entity(read, 'r'))).toBe(1)
})

test.each(['child', 'ask'])('the result of one %s is not replayed to another', async (kind) => {
  const sale = (payee: string) =>
    defineWorkflow('sale', async (flow) => {
      await (kind === 'child' ? flow.child(bill, payee) : flow.ask(wallet, payee, 'credit', 1))
      await flow.waitFor('audited')
    })
  await using first = await startTestNode()
  await first.entity(sale('venue'), 's').ask('start')
  await first.settle()
  await first.stop()
  await using second = await startTestNode({ journal: first.runtime.host.durability!.journal })
  const { fault } = await second.entity(sale('artist'), 's').ask('signal', { name: 'audited' })
  expect(fault).toMatchObject({ code: 'workflow-diverged', message: expect.stringContaining('/venue') })
})

test.each([
  [[1, 2, 3], 'completed'],
  [[1, 2, 4], 'paused'],
  [[2, 1, 3], 'running'],
  [[1, 3, 2], 'running'],
  [[2, 3, 1], 'running'],
  [[4, 1, 2, 3], 'running'],
])(
  'a run that has credited 1, 2 and 3 meets code that credits %j, and is then %s',
  async (amounts, status) => {
    const code = (all: number[]) => async (flow) => {
      for (const amount of all) await flow.ask(wallet, 'ada', 'credit', amount)
      await flow.waitFor('go')
    }
    const first = await openRun(code([1, 2, 3]))
    await first.send('start')
    await first.node.stop()
    const { send } = await first.deploy(code(amounts))
    const { fault, ...run } = await send('signal', { name: 'go' })
    expect([run.status, fault?.code]).toEqual([
      status,
      status === 'completed' ? undefined : 'workflow-diverged',
    ])
  },
)

test('each period after continueAsNew gets a child of its own', async () => {
  const plan = defineWorkflow('plan', async (flow, left: number) => {
    const total = await flow.child(bill, `${flow.id}-bill`)
    return left > 1 ? flow.continueAsNew(left - 1) : total
  })
  await using node = await startTestNode()
  await node.entity(plan, 'p').ask('start', 3)
  expect(await node.workflowResult(node.entity(plan, 'p'))).toBe(3)
})

test.each([0, 1])('a clean stop with %i workers logs nothing', async (threads) => {
  const queue = defineQueue('slots', { concurrency: 2 })
  const slow = defineWorkflow('slow', (flow) =>
    flow.step(
      'wait',
      ({ signal }) =>
        new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason))),
      { queue },
    ),
  )
  const busy = defineWorkflow('busy', async (flow) => {
    void flow.child(slow, flow.id)
    for (;;) await flow.step('add', ({ ask }) => ask(wallet, flow.id, 'credit', 1))
  })
  const logged: unknown[] = []
  const log = { level: 'warn', sink: (record) => logged.push(record) } as const
  await using service = await serveInProcess({
    log,
    threads,
    apps: [defineApp({ name: 'runs', entities: [queue, slow, busy, wallet] })],
  })
  await Promise.all(
    Array.from({ length: 10 }, (_, key) =>
      service.node.entity(busy, `b${key}`).ask('start', undefined, { retry: true }),
    ),
  )
  await expect.poll(() => service.node.entity(queue, 'all').ask('status')).toEqual({ running: 2, waiting: 8 })
  await service.stop()
  expect(logged).toEqual([])
})

test('a client starts a run, watches it, signals it, gets its result and lists it', async () => {
  const order = defineWorkflow(
    'order',
    async (flow, item: string) => `${item} to ${await flow.waitFor<string>('address')}`,
    {
      accepts: { start: z.string(), signal: z.object({ name: z.string(), payload: z.string() }) },
      view: ({ status, input }) => ({ status, input }),
      index: ({ input }) => ({ item: input }),
    },
  )
  const expose = [
    { path: 'order/*', role: 'public', messages: ['start', 'ended'], signals: ['address'], watch: true },
    { query: 'order', role: 'public', where: ({ id }) => ({ startedBy: id }) },
  ]
  await using service = await serveInProcess({
    apps: [defineApp({ name: 'shop', entities: [order], expose })],
  })
  await service.node.entity(order, 'other').ask('start', 'tea', { retry: true })
  const client = service.client('')
  const run = client.entity('order', 'own')
  const live = run.watch()
  await expect(run.ask('start', 5, { retry: true })).rejects.toMatchObject({ code: 'payload-refused' })
  await run.ask('start', 'tea', { retry: true })
  await expect.poll(() => live.state.value).toEqual({ status: 'running', input: 'tea' })
  const result = run.result()
  await run.ask('signal', { name: 'address', payload: 'Oslo', id: 'a' }, { retry: true })
  expect(await result).toBe('tea to Oslo')
  const { rows } = await client.query('order', { where: { item: 'tea' }, timeoutMs: 50_000 })
  expect(rows).toMatchObject([{ key: 'own', fields: { status: 'completed' } }])
})

test('a compensation sends what was sent, whatever a later release computes', async () => {
  const gift = (amount: number) =>
    defineWorkflow('gift', (flow) =>
      flow.ask(wallet, 'ada', 'credit', amount, { compensate: 'debit' }).then(() => flow.waitFor('never')),
    )
  await using first = await startTestNode()
  await first.entity(gift(25), 'g').ask('start')
  await first.settle()
  await first.stop()
  await using second = await startTestNode({ journal: first.runtime.host.durability!.journal })
  await second.entity(gift(10), 'g').ask('cancel')
  await second.settle()
  expect(await second.entity(wallet, 'ada').ask('credit', 0)).toBe(0)
})

test('two calls do not share a child, and a run under a freed key gets a new one', async () => {
  const twice = defineWorkflow('twice', async (flow) => [
    await flow.child(bill, flow.id),
    await flow.child(bill, flow.id).catch(({ code }) => code),
  ])
  await using node = await startTestNode()
  const run = node.entity(twice, 't')
  for (const total of [1, 2]) {
    await run.ask('start')
    expect(await node.workflowResult(run)).toEqual([total, 'child-conflict'])
    await run.ask('delete')
  }
})

test.each(['is caught', 'loses a race', 'is half refused'])(
  'a charge that %s is not kept unseen',
  async (how) => {
    const late = Promise.withResolvers<void>()
    const charge = async ({ ask }) => {
      await ask(wallet, 'shop', 'credit', 5)
      if (how === 'is caught') throw new Error('socket hang up')
      await (how === 'loses a race' ? late.promise : ask(wallet, 'ada', 'debit', 5))
    }
    const compensate = (_, { ask }) => ask(wallet, 'shop', 'debit', 5)
    const pay = defineWorkflow('pay', (flow) =>
      Promise.race([
        flow.step('charge', charge, { compensate }).catch(() => {}),
        flow.sleep('limit', 10_000),
      ]),
    )
    await using node = await startTestNode()
    const run = node.entity(pay, 'p')
    await run.ask('start')
    await node.advance(20_000)
    if (how === 'loses a race') late.resolve()
    else {
      expect((await run.ask('status')).fault?.code).toBe('step-uncertain')
      await run.ask('resume', { result: undefined })
    }
    await node.workflowResult(run)
    expect(await node.entity(wallet, 'shop').ask('credit', 0)).toBe(0)
  },
)

const paid = z.object({ name: z.literal('paid'), payload: z.number() })

test.each([
  ['a schema', paid],
  ['an async schema', paid.refine(async () => true)],
])('a repeated signal is ignored although %s does not name its id', async (_, signal) => {
  const body = async (flow) => [await flow.waitFor('paid'), await flow.waitFor('paid')]
  const order = defineWorkflow('order', body, { accepts: { signal } })
  const access = { order: { role: 'public', messages: ['start', 'ended'], signals: ['paid'] } }
  await using service = await serveInProcess({
    apps: [defineApp({ name: 'shop', entities: [order], access })],
  })
  const run = service.client('').entity('order', 'one')
  const pay = (payload, id) => run.ask('signal', { name: 'paid', payload, id }, { retry: true })
  await run.ask('start', undefined, { retry: true })
  await expect(pay('5', 'a')).rejects.toMatchObject({ code: 'payload-refused' })
  await pay(5, 'a')
  await pay(5, 'a')
  await pay(7, 'b')
  expect(await run.result()).toEqual([5, 7])
})
