// Stored work that meets a bug waits, is listed, and continues once and in order.
import { expect, test } from 'vitest'
import { settling } from '../../../runtime/cell/cell-flags.ts'
import { localRef } from '../../../runtime/messaging/ref.ts'
import { defineActor, defineCron, defineEntity, defineWorkflow, Fault } from 'troupe'
import { startTestNode } from 'troupe/testing'

const [minute, hour] = [60_000, 3_600_000]

async function setUp(options = {}) {
  const world = { isBroken: true, attempts: 0 }
  const list: any = defineEntity('list', {
    ...options,
    state: () => ({ items: [] as unknown[] }),
    on: {
      send(self, [to, ...items]: string[]) {
        for (const item of items) self.entity(list, to!).tell('add', { item }, { reliable: true })
      },
      later: (self, [item, ms]) => self.after(ms, 'add', { item }, { durable: true, key: item }),
      repeat: (self, catchUp) => self.every(minute, 'add', { item: 'bad' }, { durable: true, catchUp }),
      add({ state }, payload: any) {
        const { item } = payload
        payload.item = 'changed by an attempt'
        state.items.push(item)
        if (item === 'refused') throw new Fault('item-refused', 'No')
        if (item === 'declined') throw new Error('No')
        if (item === 'bad' && world.isBroken && ++world.attempts) payload.missing.field = 1
      },
      items: ({ state }) => state.items,
    },
  })
  const node = await startTestNode()
  return {
    world,
    node,
    list,
    ask: (key: string, name: string, payload?: unknown) => node.entity(list, key).ask(name, payload),
    call: (name: string, input = {}): Promise<any> => node.apps.call(name, input),
    [Symbol.asyncDispose]: () => node.stop(),
  }
}

test('a stuck message blocks only its own sender and receiver, and continues after the fix', async () => {
  await using t = await setUp()
  await t.ask('ada', 'send', ['bob', 'one', 'refused', 'bad', 'two'])
  await t.ask('ada', 'send', ['cy', 'other receiver'])
  await t.node.advance(1_000)
  await t.ask('di', 'send', ['bob', 'other sender'])
  await t.node.advance(hour)
  expect(await t.ask('bob', 'items')).toEqual(['one', 'other sender'])
  expect(await t.ask('cy', 'items')).toEqual(['other receiver'])
  expect((await t.call('stuck ls')).items).toMatchObject([
    {
      holder: 'list/ada',
      path: 'list/bob',
      payload: { item: 'bad' },
      behind: 1,
      line: expect.stringMatching(/^stuck\.test\.ts:\d+$/),
    },
  ])
  expect(t.world.attempts).toBeLessThan(25)
  t.world.isBroken = false
  await t.node.advance(5 * minute + 5_000)
  expect(await t.ask('bob', 'items')).toEqual(['one', 'other sender', 'bad', 'two'])
  expect(t.node.entityManager.stuck.count).toBe(0)
})

test('an entity with only stuck work sleeps, and its other timers fire on time', async () => {
  await using t = await setUp()
  await t.ask('ada', 'later', ['bad', 10])
  await t.ask('ada', 'later', ['good', 8 * minute])
  await t.node.advance(8 * minute - 5_000)
  expect((await t.call('stuck ls')).total).toBe(1)
  expect(t.node.entityManager.register.resident).toBe(0)
  await t.node.advance(7_000)
  expect(t.node.entityManager.register.resident).toBe(1)
  t.world.isBroken = false
  expect(await t.call('stuck retry')).toMatchObject({ count: 1 })
  await t.node.advance(10)
  expect(await t.ask('ada', 'items')).toEqual(['good', 'bad'])
})

test.each([5_000, 8 * minute])('discard gives up one item, %i ms after it got stuck', async (ms) => {
  await using t = await setUp()
  await t.ask('ada', 'send', ['bob', 'bad', 'next'])
  await t.ask('cy', 'later', ['bad', 0])
  await t.node.advance(ms)
  await expect(t.call('stuck discard')).rejects.toMatchObject({ code: 'argument-invalid' })
  const [{ id }] = (await t.call('stuck ls', { path: 'list/bob' })).items
  expect(await t.call('stuck discard', { id })).toMatchObject({ count: 1 })
  expect(await t.call('stuck discard', { id })).toMatchObject({ count: 0 })
  expect(await t.call('stuck discard', { path: 'list/cy' })).toMatchObject({ count: 1 })
  await t.node.advance(10)
  t.world.isBroken = false
  await t.node.advance(hour)
  expect([await t.ask('bob', 'items'), await t.ask('cy', 'items')]).toEqual([['next'], []])
})

test.each([
  ['each', 12],
  ['once', 3],
])('a periodic timer follows catchUp %s after the fix', async (catchUp, most) => {
  await using t = await setUp()
  await t.ask('ada', 'repeat', catchUp)
  await t.node.advance(10 * minute + 1_000)
  t.world.isBroken = false
  await t.node.advance(2 * minute + 1_000)
  const { length } = await t.ask('ada', 'items')
  expect(catchUp === 'each' ? [most] : [most - 1, most]).toContain(length)
})

test('an explicit triesMax gives up', async () => {
  await using t = await setUp({ triesMax: 2 })
  await t.ask('ada', 'send', ['bob', 'bad', 'next'])
  await t.node.advance(minute)
  expect([t.world.attempts, await t.ask('bob', 'items')]).toEqual([2, ['next']])
})

test('an actor is tried three times, then on request, and each attempt starts from its stored state', async () => {
  await using t = await setUp()
  const counter = defineActor('counter', {
    durable: 'state',
    state: () => ({ count: 0 }),
    on: {
      set: (self) => self.after(0, 'tick', undefined, { durable: true }),
      async tick(self) {
        self.state.count++
        await self.entity(t.list, 'bob').ask('add', { item: 'bad' })
      },
      count: ({ state }) => state.count,
    },
  })
  const ref = await t.node.spawn(counter, 'counter')
  await ref.ask('set')
  await t.node.advance(hour)
  expect(t.world.attempts).toBe(3)
  t.world.isBroken = false
  await t.call('stuck retry')
  await t.node.advance(10)
  expect(await ref.ask('count')).toBe(1)
})

test.each(['ask', 'transact'])('flow.%s pauses on a bug, and nothing replays its attempts', async (kind) => {
  await using t = await setUp()
  const undone: string[] = []
  const job = defineWorkflow('job', async (flow: any, item: string) => {
    await flow.step('book', () => flow.id, { compensate: (id) => undone.push(id) })
    if (kind === 'ask') await flow.ask(t.list, flow.id, 'add', { item })
    else await flow.transact('add', [[t.list, flow.id]], (one) => one.ask('add', { item }))
  })
  const status = async (key) => (await t.node.entity(job, key).ask('status')).status
  await t.node.entity(job, 'ada').ask('start', 'bad')
  await t.node.entity(job, 'bob').ask('start', 'declined')
  await t.node.advance(10 * minute)
  expect([await status('ada'), await status('bob'), undone]).toEqual(['paused', 'failed', ['bob']])
  expect((await t.call('stuck ls')).items).toMatchObject([
    { kind: 'run', line: expect.stringContaining('stuck.test.ts') },
  ])
  t.world.isBroken = false
  await t.node.advance(minute + 2_000)
  expect((await t.call('dead', { replay: 'all' })).replayed).toEqual([])
  expect([await status('ada'), await t.ask('ada', 'items'), undone]).toEqual(['completed', ['bad'], ['bob']])
  expect((await t.call('stuck ls')).total).toBe(0)
})

test.each([
  ['each', 3],
  ['once', 1],
])('a cron occurrence with a bug waits, with catchUp %s', async (catchUp, runs) => {
  await using t = await setUp()
  const cron = defineCron('hourly', { run: (self) => self.entity(t.list, 'ada').ask('add', { item: 'bad' }) })
  const { nextMs } = await t.node
    .entity(cron, 'job')
    .ask('schedule', { pattern: '0 * * * *', catchUp } as never)
  await t.node.advance(nextMs! - t.node.clock.wall() + 2.5 * hour)
  expect((await t.call('stuck ls')).items).toMatchObject([{ kind: 'cron', path: 'hourly/job' }])
  t.world.isBroken = false
  await t.call('stuck retry')
  await t.node.advance(minute)
  expect(await t.ask('ada', 'items')).toHaveLength(runs)
  expect((await t.call('stuck ls')).total).toBe(0)
})

test('a cron occurrence that fails right after a move is listed as stuck', async () => {
  await using t = await setUp()
  const cron = defineCron('hourly', {
    run(self) {
      // The router sets this flag until the routes to the previous home have drained.
      localRef(self.ref).cellOrLast!.flags |= settling
      throw new TypeError('a bug')
    },
    retry: { attemptsMax: 1 },
  })
  const { nextMs } = await t.node.entity(cron, 'job').ask('schedule', { pattern: '0 * * * *' } as never)
  await t.node.advance(nextMs! - t.node.clock.wall() + 1_000)
  expect((await t.call('stuck ls')).items).toMatchObject([{ kind: 'cron', path: 'hourly/job' }])
})

test.each(['every', 'after'])(
  'a timer that the start hook declares with %s fires in a sleeping entity',
  async (method) => {
    const meter = defineEntity('meter', {
      state: () => ({ ticks: 0 }),
      started: (self) => self[method](hour, 'tick', undefined, { durable: true }),
      on: { tick: ({ state }) => state.ticks++, ticks: ({ state }) => state.ticks },
    })
    await using node = await startTestNode()
    await node.entity(meter, 'one').ask('ticks')
    await node.advance(5.5 * hour)
    expect(await node.entity(meter, 'one').ask('ticks')).toBe(method === 'every' ? 5 : 1)
  },
)

test('retransmissions do not pile up in the mailbox of a busy receiver', async () => {
  await using t = await setUp()
  await t.ask('ada', 'send', ['bob', 'first'])
  await t.node.advance(10)
  await t.call('suspend', { actor: 'list/bob' })
  for (const key of ['ada', 'cy', 'di']) await t.ask(key, 'send', ['bob', key])
  await t.node.advance(10 * minute)
  expect(t.node.runtime.cellAt('list/bob')?.mailbox.count).toBe(3)
  await t.call('resume', { actor: 'list/bob' })
  expect(await t.ask('bob', 'items')).toEqual(['first', 'ada', 'cy', 'di'])
})

test.for(['transaction-invalid', 'message-unknown', 'query-invalid'])(
  "an app's own %s is a refusal",
  async (code) => {
    await using node = await startTestNode()
    const desk = defineEntity('desk', {
      state: () => ({}),
      on: { take: () => Promise.reject(new Fault(code, 'Cannot take this')) },
    })
    const job = defineWorkflow('job', (flow) => flow.ask(desk, 'a', 'take').catch(() => 'caught'))
    await node.entity(job, 'one').ask('start')
    expect(await node.workflowResult(node.entity(job, 'one'))).toBe('caught')
  },
)

test("a root's timer continues by itself after another service's outage", async () => {
  await using node = await startTestNode()
  let [isDown, polls] = [true, 0]
  const poller = defineActor('poller', {
    durable: 'state',
    state: () => ({}),
    on: {
      set: (self) => self.after(0, 'poll', undefined, { durable: true }),
      poll: () => (isDown ? Promise.reject(new Error('503')) : polls++),
    },
  })
  await (await node.spawn(poller, 'poller')).ask('set')
  await node.advance(minute)
  isDown = false
  await node.advance(11 * minute)
  expect(polls).toBe(1)
})

test('a cron occurrence outlasts an outage of another service, and the next one still runs', async () => {
  await using t = await setUp()
  const mail = { isDown: true, sent: [] as number[] }
  const cron = defineCron('hourly', {
    run(_, { scheduledMs }) {
      if (mail.isDown) throw new Error('Connection refused')
      mail.sent.push(scheduledMs)
    },
  })
  const job = t.node.entity(cron, 'job')
  const { nextMs } = await job.ask('schedule', { pattern: '0 * * * *' } as never)
  await t.node.advance(nextMs! - t.node.clock.wall() + 20 * minute)
  expect((await t.call('stuck ls')).items).toMatchObject([{ kind: 'cron', path: 'hourly/job' }])
  mail.isDown = false
  await t.node.advance(hour)
  expect(mail.sent).toEqual([nextMs, nextMs! + hour])
  expect([(await t.call('stuck ls')).total, (await job.ask('status')).failures]).toEqual([0, 1])
})

test('a compensation outlasts an outage of another service, unless it is refused or its run is deleted', async () => {
  await using t = await setUp()
  const bank = { isDown: true, undone: [] as string[] }
  const order = defineWorkflow('order', async (flow) => {
    await flow.step('reserve', () => 1, { compensate: () => bank.undone.push(`release ${flow.id}`) })
    await flow.step('charge', () => 1, {
      compensate() {
        if (bank.isDown) throw flow.id === 'refused' ? new Fault('card-closed', 'Closed') : new Error('502')
        bank.undone.push(`refund ${flow.id}`)
      },
    })
    throw new Fault('order-rejected', 'Rejected')
  })
  for (const key of ['kept', 'refused', 'deleted']) await t.node.entity(order, key).ask('start')
  await t.node.advance(30 * minute)
  const listed = async () => (await t.call('stuck ls')).items.map(({ path }) => path).toSorted()
  expect([await listed(), bank.undone.length]).toEqual([['order/deleted', 'order/kept', 'order/refused'], 3])
  await t.node.entity(order, 'deleted').ask('delete')
  bank.isDown = false
  await t.node.advance(2 * minute)
  // The refused compensation waits for an operator.
  expect([await listed(), bank.undone.slice(3)]).toEqual([['order/refused'], ['refund kept']])
  expect((await t.node.entity(order, 'kept').ask('status')).fault?.code).toBe('order-rejected')
})
