// How tasks, replies, calls and resources interact with timeouts, overflow, stashes, retries and stops.
import { AsyncLocalStorage } from 'node:async_hooks'
import { expect, test } from 'vitest'
import { defineActor, defineTypedActor, Fault } from '../../../index.ts'
import { decodeKey, entityPath } from '../../../runtime/contracts/entity-key.ts'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { isPath } from '../../../runtime/contracts/path.ts'
import { startTestNode } from '../../../scenarios/testing/test-node.ts'
import { recorder, store, worker } from './actors.ts'
import { load } from './contract.ts'

const codeOf = (promise) => promise.catch((fault) => fault.code)
const { signal } = new AbortController()

test('entity keys map to paths one to one, and the encoding is stable', () => {
  const segmentOf = (key) => entityPath({ name: 'e' }, key).slice(2)
  const keys = ['ada+x@example.com', 'josé', '-1', '%41', '']
  expect(keys.map(segmentOf)).toEqual(['ada+x@example.com', 'jos%C3%A9', '%2D1', '%2541', '%FF'])
  const random = seededRandom(1)
  const alphabet = ['a', 'F', '%', '/', '$', '.', '_', '\0', '\n', 'é', '\uFEFF', '😀']
  for (let round = 0; round < 1_000; round++) {
    const key = Array.from({ length: random.integer(80) }, () => alphabet[random.integer(12)]).join('')
    expect(isPath(segmentOf(key))).toBe(true)
    expect(decodeKey(segmentOf(key))).toBe(key)
  }
  for (const alias of ['%41', 'jos%c3%a9', '%FFYQ', '%C3', 'a/b']) expect(decodeKey(alias)).toBeUndefined()
  for (const key of [7, '\uD800', 'é'.repeat(400)]) expect(() => segmentOf(key)).toThrow('Cannot address')
})

test('a timeout aborts a cancellable handler, and a cancelled queued ask never runs', async () => {
  await using node = await startTestNode()
  const ref = await node.spawn(worker)
  const controller = new AbortController()
  const slow = codeOf(ref.ask('hang', undefined, { signal, timeoutMs: 100 }))
  const queued = codeOf(ref.ask('add', 5, { signal: controller.signal }))
  controller.abort()
  await node.advance(100)
  expect([await slow, await queued, await ref.ask('add', 1)]).toEqual(['ask-expired', 'ask-cancelled', 1])
})

test('an abandoned stream releases its actor', async () => {
  await using node = await startTestNode()
  const ref = await node.spawn(worker)
  const stream = ref.stream('count', Infinity)
  await stream.next()
  await node.advance(60_000)
  expect(await ref.ask('add', 1)).toBe(1)
  expect(await codeOf(stream.next())).toBe('stream-interrupted')
})

test('a deferred reply prevents passivation until it times out', async () => {
  await using node = await startTestNode()
  const ref = node.entity(worker, 'a', { idleMs: 1_000 })
  const waiting = codeOf(ref.ask('wait', undefined, { timeoutMs: 10_000 }))
  await node.advance(9_000)
  expect(node.find(ref.path)).toBeDefined()
  await node.advance(9_000)
  expect([await waiting, node.find(ref.path)]).toEqual(['ask-expired', undefined])
})

test('a deferred reply waits for the writes of the answering handler, and shares its failure', async () => {
  await using node = await startTestNode()
  let id
  const live = { applied: 0 }
  const gate = defineActor('gate', {
    state: () => live,
    events: { opened: (state) => void state.applied++ },
    on: {
      wait: (self) => (id = self.defer()),
      open(self, fails) {
        self.reply(id, 'open')
        if (fails) throw new Fault('gate-stuck', 'Cannot open', { hint: 'Retry.' })
        void self.persist('opened')
      },
    },
  })
  const ref = await node.spawn(gate, 'gate')
  const first = ref.ask('wait').then(() => live.applied)
  ref.tell('open', false)
  const second = codeOf(ref.ask('wait'))
  ref.tell('open', true)
  expect([await first, await second]).toEqual([1, 'gate-stuck'])
  expect(await codeOf(ref.ask('wait', undefined, { idempotencyKey: 'k' }))).toBe('reply-misused')
})

test('a queued task result survives overflow but not cancel, and an unhandled failure restarts', async () => {
  await using node = await startTestNode()
  const { promise, resolve } = Promise.withResolvers()
  const runner = defineActor('runner', {
    state: () => [],
    mailbox: { messagesMax: 1, overflow: 'drop-oldest' },
    on: {
      async run(self) {
        for (const key of ['kept', 'cancelled']) self.task(() => key, { key, done: 'done' })
        await promise
        self.cancel('cancelled')
      },
      done: (self, { value }) => self.state.push(value),
      fail: (self) => self.task(() => Promise.reject(new Error('bug'))),
      all: (self) => self.state,
    },
  })
  const ref = await node.spawn(runner)
  ref.tell('run')
  await node.settle()
  const all = ref.ask('all')
  resolve()
  expect(await all).toEqual(['kept'])
  await ref.ask('fail')
  await node.settle()
  expect(await ref.ask('all')).toEqual([])
})

test('metadata and the signal survive a stash and a retry', async () => {
  await using node = await startTestNode()
  let attempts = 0
  const flaky = defineTypedActor()('flaky', {
    triesMax: 2,
    on: {
      who(self) {
        if (++attempts === 1) return self.stash()
        if (attempts === 2) throw new Error('bug')
        return [self.metadata.user, self.signal.aborted]
      },
      release: (self) => self.unstash(),
    },
  })
  const ref = await node.spawn(flaky)
  const reply = ref.ask('who', undefined, { signal, metadata: { user: 'ada' } })
  ref.tell('release')
  await node.settle()
  expect(await reply).toEqual(['ada', false])
})

test('a graceful stop finishes streams and read-only handlers', async () => {
  await using node = await startTestNode()
  const { promise, resolve } = Promise.withResolvers()
  const reader = await node.spawn(defineActor('reader', { on: { read: () => promise }, readOnly: ['read'] }))
  const producer = await node.spawn(worker)
  const reading = reader.ask('read')
  const stream = producer.stream('count', 50)
  await stream.next()
  reader.stop()
  producer.stop()
  await node.settle()
  resolve('late')
  expect(await reading).toBe('late')
  expect(await Array.fromAsync(stream)).toHaveLength(49)
})

test('a failed start and a kill dispose the open resources in reverse order', async () => {
  await using node = await startTestNode()
  const closed = []
  const holder = defineActor('holder', {
    state: (fails) => fails,
    resources: {
      first: () => ({ [Symbol.dispose]: () => closed.push('first') }),
      second: () => ({ end: () => Promise.reject(new Error(`after ${closed.push('second')}`)) }),
      third: (self) => (self.state ? Promise.reject(new Error('refused')) : null),
    },
    on: {},
  })
  expect(await codeOf(node.spawn(holder, 'a', true))).toBe('start-failed')
  expect(closed.splice(0)).toEqual(['second', 'first'])
  const ref = await node.spawn(holder, 'a', false)
  ref.kill()
  await node.settle()
  expect(closed).toEqual(['second', 'first'])
})

test('a failed move reopens resources at the source', async () => {
  await using node = await startTestNode({ threads: 1, load, strict: false })
  const log = await node.spawn(recorder, 'recorder')
  const ref = await node.spawn(store, { name: 'store', place: 'main' })
  const off = node.runtime.intercept(({ self }, next) => {
    self.state.unserializable = () => 1
    return next()
  })
  await ref.ask('query')
  off()
  expect(await codeOf(node.move(ref, { thread: 1 }))).toBe('state-unmovable')
  expect(await ref.ask('query')).toBe('row')
  expect(await log.ask('all')).toEqual(['open', 'close', 'open'])
})

test('lifecycle events arrive from a worker that starts later', async () => {
  await using node = await startTestNode({ threads: 1, load })
  const probe = node.probe('recorder')
  const ref = await node.spawn(worker, { place: 'main' })
  await ref.ask('subscribe', { to: 'lifecycle', under: 'late/c', kinds: ['spawned'] })
  for (const name of ['late/a', 'late/b', 'late/c'])
    await Promise.all([node.spawn(worker, { name, place: 'dedicated' }), node.advance(1_000)])
  expect(await probe.expectMessage('add')).toMatchObject({ payload: 'spawned late/c' })
})

test.each([0, 1])('concurrent spawns of a singleton share one instance with %i workers', async (threads) => {
  await using node = await startTestNode({ threads, load })
  const spawn = (name) => node.spawn(worker, { name, isSingleton: true })
  const [first, second] = await Promise.all([spawn('only'), spawn('only')])
  expect([await first.ask('add', 1), await second.ask('add', 1)]).toEqual([1, 2])
  await node.spawn(worker, 'plain')
  expect(await codeOf(spawn('plain'))).toBe('name-taken')
})

test('a probe shows metadata and answers a stream', async () => {
  await using node = await startTestNode()
  const probe = node.probe()
  const items = Array.fromAsync(probe.ref.stream('words', 'hi', { metadata: { user: 'ada' } }))
  const message = await probe.expectMessage('words', 'hi')
  message.reply(['a', 'b'])
  expect([message.metadata, await items]).toEqual([{ user: 'ada' }, ['a', 'b']])
})

test('invalid options are refused', async () => {
  await using node = await startTestNode()
  const ref = await node.spawn(worker)
  for (const metadata of [{ user: 7 }, new Map(), 'ada', { user: 'x'.repeat(9_000) }])
    expect(await codeOf(ref.ask('add', 1, { metadata }))).toBe('metadata-invalid')
  expect(await codeOf(ref.stream('count', 1, { window: 0 }).next())).toBe('window-invalid')
  expect(await codeOf(ref.ask('$call', null))).toBe('message-unknown')
  expect(() => node.lookup('../a')).toThrow('Cannot name')
  expect(() => defineActor('a', { on: {}, readOnly: ['typo'] })).toThrow('has no handler')
})

test("one actor's enterWith is not visible to another", async () => {
  await using node = await startTestNode()
  const tenant = new AsyncLocalStorage()
  const desk = defineActor('desk', {
    on: { signIn: (_self, name) => tenant.enterWith(name), who: () => tenant.getStore() },
  })
  const [a, b] = [await node.spawn(desk), await node.spawn(desk)]
  for (let round = 0; round < 20; round++) {
    a.tell('signIn', 'ada')
    expect(await b.ask('who')).toBeUndefined()
  }
})
