// Open-loop load in simulated time, on handlers and transactions that take 50 ms.
import { expect, test, vi } from 'vitest'
import { defineActor, defineEntity } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { faultHeaders, statusOf } from '../../../node/server/http/fault-status.ts'
import { MemoryJournal } from '../../../node/journal/memory-journal.ts'
import { Node } from '../../../node/node.ts'
import { SystemClock } from '../../../node/platform/system/system-clock.ts'
import { SystemRandom } from '../../../node/platform/system/system-random.ts'
import { pause } from '../../../runtime/time/pause.ts'
import { Fault } from '../../../runtime/faults/fault.ts'

/** The id of a request that takes no time. */
const quick = -2

async function open() {
  const node = await startTestNode()
  const { clock } = node.runtime.host
  const handled: number[] = []
  const account: any = defineEntity('account', {
    state: () => ({ count: 0 }),
    on: {
      async work({ state }, id: number) {
        await pause(clock, id === quick ? 0 : 50)
        handled.push(id)
        return ++state.count
      },
      via: (self, [key, id]) => self.entity(account, key).ask('work', id),
      read: ({ state }) => state.count,
      send: (self, id) => self.entity(account, 'hot0').tell('work', id, { reliable: true }),
    },
  })
  const ref = (key): any => node.entity(account, key)
  const requests = {
    ask: (key, id, options) => ref(key).ask('work', id, options),
    'ask through another entity': (key, id, options) => ref(`front${id}`).ask('via', [key, id], options),
    'transaction that locks it first': (key, id, options) =>
      node.transact([ref(key), ref(`z${id}`)], (hot: any) => hot.ask('work', id), options),
    'transaction that locks it last': (key, id, options) =>
      node.transact([ref(key), ref(`a${id}`)], (hot: any) => hot.ask('work', id), options),
  }
  const results: any[] = []
  let sent = 0
  function send(kind, key, caller, options = {}) {
    const [id, sentMs] = [sent++, clock.now()]
    const note = (fault?) => results.push({ id, caller, fault, tookMs: clock.now() - sentMs })
    requests[kind](key, id, { metadata: { caller }, ...options }).then(() => note(), note)
  }
  return { node, ref, send, results, handled, [Symbol.asyncDispose]: () => node[Symbol.asyncDispose]() }
}

function realTimeNode() {
  const clock = new SystemClock()
  return new Node({}, { clock, random: new SystemRandom(), journal: new MemoryJournal(clock) })
}

const kinds = [
  'ask',
  'ask through another entity',
  'transaction that locks it first',
  'transaction that locks it last',
]

test.for(kinds.flatMap((kind) => [1, 3].map((entities) => ({ kind, entities }))))(
  '$kind, at three times the capacity of $entities entities',
  async ({ kind, entities }) => {
    await using bank = await open()
    const { node, send, results, handled } = bank
    for (let tick = 0; tick < 300; tick++) {
      for (let index = 0; index < 3 * entities; index++) send(kind, `hot${index % entities}`, 'noisy')
      if (tick % 10 === 0) send(kind, 'hot0', 'quiet')
      await node.advance(50)
    }
    expect(results.filter(({ fault }) => !fault).length).toBeGreaterThan(0.95 * 300 * entities)
    await node.advance(3_000)
    send(kind, 'hot0', 'noisy')
    await node.advance(50)
    expect(results.at(-1)).toMatchObject({ fault: undefined, tookMs: 50 })
    expect(results.filter(({ caller, fault }) => caller === 'quiet' && !fault)).toHaveLength(30)
    // Exactly the successful ones have run.
    expect(new Set(handled)).toEqual(new Set(results.flatMap(({ id, fault }) => (fault ? [] : id))))
    // Concurrent transactions have no order.
    if (entities === 1 && kind === 'ask') expect(handled).toEqual(handled.toSorted((a, b) => a - b))
    const { fault, tookMs } = results.findLast((result) => result.fault)
    expect(tookMs).toBeLessThan(250)
    expect([statusOf(fault), faultHeaders(fault), fault.outcome === 'unknown']).toEqual([
      503,
      [['retry-after', '1']],
      false,
    ])
  },
)

test.for([
  [99, 5_000],
  [1_000, 51_000],
])('a burst of %i that fits into %i ms succeeds', async ([count, timeoutMs]) => {
  await using bank = await open()
  for (let index = 0; index < count!; index++) bank.send('ask', 'hot0', 'batch', { timeoutMs })
  const reads = Promise.all(
    Array.from({ length: 500 }, () => bank.ref('hot0').ask('read', undefined, { timeoutMs })),
  )
  await bank.node.advance(timeoutMs!)
  expect(bank.results.filter(({ fault }) => !fault)).toHaveLength(count!)
  expect(new Set(await reads)).toEqual(new Set([count]))
})

test('retried asks and reliable messages each take effect once', async () => {
  await using bank = await open()
  for (let index = 0; index < 300; index++) bank.send('ask', 'hot0', 'noisy', { retry: true })
  for (let index = 0; index < 20; index++) await bank.ref('sender').ask('send', -1)
  await bank.node.advance(30_000)
  expect(bank.results.filter(({ fault }) => !fault)).toHaveLength(300)
  expect(await bank.ref('hot0').ask('read')).toBe(320)
})

test('a quiet user is answered, in order, beside a batch with a long timeout, which also succeeds', async () => {
  await using bank = await open()
  for (let index = 0; index < 400; index++) bank.send('ask', 'hot0', 'batch', { timeoutMs: 60_000 })
  for (let index = 0; index < 30; index++) {
    bank.send('ask', 'hot0', 'quiet')
    await bank.node.advance(500)
  }
  await bank.node.advance(10_000)
  expect(bank.results.filter(({ fault }) => !fault)).toHaveLength(430)
  for (const ids of Map.groupBy(bank.handled, (id) => id < 400).values())
    expect(ids).toEqual(ids.toSorted((a, b) => a - b))
})

test('an ask never passes a tell', async () => {
  await using bank = await open()
  for (let index = 0; index < 200; index++) bank.send('ask', 'hot0', 'batch', { timeoutMs: 60_000 })
  bank.ref('hot0').tell('work', -1)
  bank.send('ask', 'hot0', 'quiet')
  await bank.node.advance(11_000)
  expect(bank.handled.indexOf(-1)).toBe(200)
})

test('a quiet user does not wait for all the entities of a noisy one in the same thread', async () => {
  // A test node would shuffle the turns.
  await using node = realTimeNode()
  const { clock } = node.runtime.host
  const [startMs, order] = [clock.now(), [] as string[]]
  // Each handler blocks the thread for 10 ms.
  using _ = vi.spyOn(clock, 'now').mockImplementation(() => startMs + 10 * order.length)
  const item = defineEntity('item', {
    state: () => ({}),
    on: { wake() {}, work: (self) => order.push(self.metadata['caller']!) },
  })
  const refs = Array.from({ length: 400 }, (_, key) => node.entity(item, `k${key}`))
  await Promise.all(refs.map((ref) => ref.ask('wake')))
  await Promise.all(
    refs.map((ref, key) =>
      ref.ask('work', undefined, { metadata: { caller: key < 399 ? 'noisy' : 'quiet' } }),
    ),
  )
  expect(order.indexOf('quiet')).toBeLessThan(100)
})

test("one user's short timeouts do not get another's burst refused", async () => {
  await using bank = await open()
  for (let tick = 0; tick < 60; tick++) {
    if (tick === 40) for (let index = 0; index < 60; index++) bank.send('ask', 'hot0', 'normal')
    bank.send('ask', 'hot0', 'impatient', { timeoutMs: 200 })
    await bank.node.advance(25)
  }
  await bank.node.advance(5_000)
  expect(bank.results.filter(({ caller, fault }) => caller === 'normal' && !fault)).toHaveLength(60)
})

test("a quiet user's transaction passes a batch and a reliable message", async () => {
  await using bank = await open()
  for (let index = 0; index < 300; index++) bank.send('ask', 'hot0', 'batch', { timeoutMs: 60_000 })
  await bank.ref('sender').ask('send', -1)
  await bank.node.advance(100)
  bank.send('transaction that locks it last', 'hot0', 'quiet')
  await bank.node.advance(16_000)
  expect(bank.results.filter(({ fault }) => !fault)).toHaveLength(301)
})

test("a plain actor's reliable message outlasts the refusal of its handler's ask", async () => {
  await using node = await startTestNode()
  let refusals = 1
  const receiver = defineActor('receiver', {
    durable: 'state',
    state: () => ({ count: 0 }),
    on: {
      count: ({ state }) => state.count,
      async add(self) {
        self.state.count++
        if (refusals-- > 0)
          throw new Fault('mailbox-full', 'Overloaded', { hint: '', details: { isOverload: true } })
        await self.save()
      },
    },
  })
  const sender = defineEntity('sender', {
    state: () => ({}),
    on: { send: (self) => self.entity(receiver, 'a').tell('add', undefined, { reliable: true }) },
  })
  await node.entity(sender, 'a').ask('send')
  await node.advance(30_000)
  expect([refusals, await node.entity(receiver, 'a').ask('count')]).toEqual([-1, 1])
})

test('a noisy user with a longer timeout does not lock out a quiet one', async () => {
  await using bank = await open()
  for (let tick = 0; tick < 500; tick++) {
    for (let index = 0; index < 3; index++) bank.send('ask', 'hot0', 'noisy', { timeoutMs: 10_000 })
    if (tick % 20 === 0) bank.send('ask', 'hot0', 'quiet')
    await bank.node.advance(50)
  }
  await bank.node.advance(10_000)
  expect(bank.results.filter(({ caller, fault }) => caller === 'quiet' && !fault)).toHaveLength(25)
})

test('transactions pass a batch although each has to wait for a second entity', async () => {
  await using bank = await open()
  for (let index = 0; index < 300; index++) bank.send('ask', 'hot0', 'batch', { timeoutMs: 60_000 })
  for (let id = 300; id < 308; id++) {
    for (let count = 0; count < 20; count++) bank.ref(`z${id}`).tell('work', -1)
    bank.send('transaction that locks it first', 'hot0', 'quiet')
    await bank.node.advance(1_500)
  }
  await bank.node.advance(10_000)
  expect(bank.results.filter(({ fault }) => !fault)).toHaveLength(308)
})

test('a burst whose first asks are slow succeeds', async () => {
  await using bank = await open()
  const all = Promise.all(
    Array.from({ length: 200 }, (_, id) => bank.ref('hot0').ask('work', id < 90 ? id : quick)),
  )
  await bank.node.advance(5_000)
  expect((await all).at(-1)).toBe(200)
})

test('when transactions overload a thread, a quiet user goes first, and refused ones change nothing', async () => {
  await using node = realTimeNode()
  const { clock } = node.runtime.host
  const startMs = clock.now()
  let handled = 0
  // Each handler blocks the thread for 100 ms.
  using _ = vi.spyOn(clock, 'now').mockImplementation(() => startMs + 100 * handled)
  const item = defineEntity('item', {
    state: () => ({ count: 0 }),
    on: {
      work({ state }) {
        handled++
        state.count++
      },
      read: ({ state }) => state.count,
    },
  })
  const sent: Promise<string>[] = []
  /** All get their locks before any asks, as when their coordinator is in another thread. */
  function sendWave(callers: string[]) {
    const allLocked = Promise.withResolvers<void>()
    let locked = 0
    async function body(entity) {
      if (++locked === callers.length) allLocked.resolve()
      await allLocked.promise
      await entity.ask('work')
      return 'done'
    }
    for (const caller of callers) {
      const result = node.transact([node.entity(item, `k${sent.length}`)], body, { metadata: { caller } })
      sent.push(result.catch((fault) => (fault.details?.isOverload ? 'refused' : 'expired')))
    }
  }

  sendWave([...Array(60).fill('noisy'), 'quiet'])
  await sent[60]
  expect(handled).toBeLessThan(20)
  await sent[25]
  sendWave(Array(80).fill('noisy'))
  const results = await Promise.all(sent)
  expect([results[60], results.at(-1)]).toEqual(['done', 'refused'])
  const counts = await Promise.all(results.map((_result, id) => node.entity(item, `k${id}`).ask('read')))
  expect(counts).toEqual(results.map((result) => Number(result === 'done')))
})
