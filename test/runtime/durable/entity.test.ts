// `defineEntity`: what a message writes, sends and shows, and when.
import { describe, expect, test } from 'vitest'
import { defineActor, defineEntity, Fault, topic } from '../../../index.ts'
import { startTestNode } from '../../../scenarios/testing/index.ts'

const refusal = new Fault('funds-insufficient', 'Not enough money')
const codeOf = (asked: Promise<unknown>) => asked.catch(({ code }) => code)

describe.each(['saved', 'events'])('an entity with %s', (kind) => {
  const add = (self, n: number) => {
    if (kind === 'events') self.persist('added', n)
    else self.state.sum += n
    return self.state.sum
  }

  async function start(on = {}, more = {}) {
    const definition = defineEntity('sum', {
      state: () => ({ sum: 0 }),
      ...(kind === 'events' && { events: { added: (state, n: number) => void (state.sum += n) } }),
      index: (state) => state,
      on: { add, get: (self) => self.state.sum, ...on },
      ...more,
    })
    const node = await startTestNode()
    const journal = node.runtime.host.durability!.journal as any
    const records = async () => (await journal.head('sum/a'))?.seq ?? 0
    const ref = node.entity(definition, 'a', { idleMs: 10_000 }) as any
    return {
      node,
      ref,
      journal,
      records,
      definition,
      [Symbol.asyncDispose]: () => node[Symbol.asyncDispose](),
    }
  }

  test('writes one record for a keyed message, and none for a read', async () => {
    await using t = await start({
      async all(self) {
        add(self, 1)
        await Promise.resolve()
        self.lookup('nobody').tell('x', 1, { reliable: true })
        self.after(1e6, 'add', 1, { durable: true })
        return 'x'.repeat(100_000 * add(self, 1))
      },
    })
    await t.ref.ask('get')
    await t.ref.ask('get', undefined, { retry: true })
    expect(await t.records()).toBe(0)
    const again = () => t.ref.ask('all', undefined, { idempotencyKey: 'k' })
    for (const reply of await Promise.all([again(), again()])) expect(reply).toHaveLength(200_000)
    expect(await t.records()).toBe(1)
    await t.ref.ask('add', 1, { idempotencyKey: 'archives the large reply' })
    expect(await again()).toHaveLength(200_000)
  })

  test('a throw drops tells, publications, timers and tasks, however often it happens', async () => {
    const seen: unknown[] = []
    await using t = await start({
      see: (_, what) => void seen.push(what),
      async act(self, fails) {
        add(self, 1)
        self.ref.tell('see', 'tell')
        self.after(1, 'see', 'timer', { durable: false })
        self.task(() => seen.push('task'))
        await topic('news').publish(self, 'awaited')
        void topic('news').publish(self, 'unawaited')
        if (fails) throw new TypeError('a bug')
      },
    })
    await topic('news').listen(t.node, (message) => seen.push(message))
    for (let count = 0; count < 50; count++)
      expect(await codeOf(t.ref.ask('act', true))).toBe('handler-failed')
    await t.node.advance(10)
    expect([seen, await t.ref.ask('get'), await t.records()]).toEqual([[], 0, 0])
    await t.ref.ask('act', false)
    await t.node.advance(10)
    expect(new Set(seen)).toEqual(new Set(['tell', 'timer', 'task', 'awaited', 'unawaited']))
  })

  test('an ask after a change fails the message, also if the handler catches it', async () => {
    await using t = await start({
      async late(self) {
        add(self, 1)
        await self
          .lookup('other')
          .ask('get')
          .catch(() => {})
      },
    })
    await expect(t.ref.ask('late')).rejects.toMatchObject({
      code: 'ask-after-change',
      hint: expect.stringMatching(/reliable/),
    })
    expect(await t.ref.ask('get')).toBe(0)
  })

  test('readers and streams see neither unfinished nor unsynced changes', async () => {
    const [handler, stream] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    const on = {
      async slow(self) {
        add(self, 5)
        await handler.promise
        throw refusal
      },
      async *sums(self) {
        const { state } = self
        await stream.promise
        yield [state.sum, self.state.sum]
      },
    }
    await using t = await start(on, { readOnly: ['get'] })
    const items = Array.fromAsync(t.ref.stream('sums'))
    await t.node.settle()
    const asked = [codeOf(t.ref.ask('slow')), t.ref.ask('get')]
    await t.node.settle()
    stream.resolve()
    expect(await items).toEqual([[0, 0]])
    handler.resolve()
    expect(await Promise.all(asked)).toEqual(['funds-insufficient', 0])
    t.journal.hold()
    const answers: unknown[] = []
    for (const reply of [t.ref.ask('add', 1), t.ref.ask('get'), Array.fromAsync(t.ref.stream('sums'))])
      void reply.then((value) => answers.push(value))
    await t.node.settle()
    expect(answers).toEqual([])
    t.journal.letGo()
    await t.node.settle()
    expect(answers).toEqual([1, 1, [[1, 1]]])
  })

  test.each([true, false])('retry applies once after an unknown outcome (stored: %s)', async (isKept) => {
    await using t = await start()
    t.journal.failNext(new Fault('journal-failed', 'Lost', { outcome: 'unknown' }), isKept)
    const asked = t.ref.ask('add', 1, { retry: true })
    await t.node.advance(5_000)
    expect([await asked, await t.ref.ask('get')]).toEqual([1, 1])
  })

  test('each of 2,000 keys applies once, with duplicates near and far', async () => {
    await using t = await start()
    const keys = Array.from({ length: 2_000 }, (_, n) =>
      [n, n - 1, n - 40, n - 300].filter((key) => key >= 0).slice(0, n % 50 ? 1 : 4),
    ).flat()
    for (const _ of ['first', 'again']) {
      const replies = await Promise.all(keys.map((key) => t.ref.ask('add', 1, { idempotencyKey: `k${key}` })))
      expect(replies).toEqual(keys.map((key) => key + 1))
      await t.node.advance(30_000)
    }
  })

  test('a timer does not fire behind the unsynced message that cancelled it', async () => {
    await using t = await start({
      set: (self) => self.after(10, 'add', 1, { durable: true }),
      cancel: (self) => self.cancel('add'),
    })
    await t.ref.ask('set')
    t.journal.hold()
    const cancelled = t.ref.ask('cancel')
    await t.node.advance(20)
    t.journal.letGo()
    expect([await cancelled, await t.ref.ask('get')]).toEqual([true, 0])
  })

  test.each([{}, { idempotencyKey: 'k' }])('forget is all or nothing too, with %o', async (options) => {
    await using t = await start({
      close(self, fails) {
        self.forget()
        if (fails) throw refusal
      },
    })
    await t.ref.ask('add', 5)
    await codeOf(t.ref.ask('close', true, options))
    expect(await t.ref.ask('get')).toBe(5)
    await t.ref.ask('close', false, options)
    expect((await t.node.query(t.definition)).rows).toEqual([])
    expect(await t.ref.ask('add', 1)).toBe(1)
    await t.node.advance(30_000)
    expect(await t.ref.ask('get')).toBe(1)
    expect(
      (await Array.fromAsync(t.node.events({ live: false }))).map(({ payload }) => payload),
    ).not.toContain(5)
  })

  test('a start hook commits, and a task cannot change the entity', async () => {
    const faults: unknown[] = []
    const on = {
      failed: (_, { fault }) => void faults.push(fault),
      work: (self) => self.task(() => add(self, 1), { failed: 'failed' }),
    }
    await using t = await start(on, { started: (self) => void add(self, 10) })
    await t.ref.ask('work')
    await t.node.advance(30_000)
    expect([faults.length, await t.ref.ask('get')]).toEqual([1, 20])
  })
})

test('a state that cannot be stored fails its message, which names the field', async () => {
  const cart = defineEntity('cart', {
    state: () => ({ items: [] as unknown[] }),
    on: { add: (self, isBad) => self.state.items.push({ link: isBad ? new URL('http://a') : '' }) },
  })
  await using node = await startTestNode()
  await expect(node.entity(cart, 'a').ask('add', true)).rejects.toThrow('state.items[0].link')
  expect(await node.entity(cart, 'a').ask('add', false)).toBe(1)
})

test('retry leaves a volatile actor as it was', async () => {
  await using node = await startTestNode()
  const ref = await node.spawn(defineActor('echo', { on: { echo: (_, n: number) => n } }))
  expect(await ref.ask('echo', 1, { retry: true })).toBe(1)
})

test('history pages through the events, newest first, also inside a record', async () => {
  const room = defineEntity('room', {
    snapshots: { every: 7 },
    events: { posted(_, _n: number) {}, seen() {} },
    on: {
      post: (self, n: number) => self.persistAll([['posted', n], ['seen'], ['posted', n + 1]]),
      read: (self, options) => self.history(options),
    },
  })
  await using node = await startTestNode()
  const ref = node.entity(room, 'a')
  for (let n = 0; n < 400; n += 2) ref.tell('post', n)
  const payloads: unknown[] = []
  for (let before; before !== null;) {
    const page = await ref.ask('read', { before, limit: 25, events: ['posted'] })
    payloads.push(...page.events.map(({ payload }) => payload))
    before = page.next
  }
  expect(payloads).toEqual(Array.from({ length: 400 }, (_, n) => 399 - n))
  for (const options of [{ limit: 0 }, { events: ['psoted'] }, { after: '1.0' }, { before: 3 }])
    expect(await codeOf(ref.ask('read', options))).toMatch(/^(filter|position)-invalid$/)
})

test('an event that returns a part of the state is refused, and entities share no defaults', async () => {
  const defaults = { items: [] }
  const list = defineEntity('list', {
    state: () => ({ ...defaults }),
    events: {
      right: (state) => void state.items.push(1),
      count: (state) => state.items.push(1),
      part: (state) => (state.last = {}),
    },
    on: { go: (self, name) => (self.persist(name), self.state) },
  })
  await using node = await startTestNode()
  for (const name of ['count', 'part'])
    expect(await codeOf(node.entity(list, 'a').ask('go', name))).toBe('event-failed')
  for (const key of ['a', 'b'])
    expect(await node.entity(list, key).ask('go', 'right')).toEqual({ items: [1] })
})

test.each(['reliably', 'with retry'])(
  'a message sent %s outlasts an outage, and its own asks apply once',
  async (how) => {
    let outages = 4
    const sum = defineEntity('sum', {
      state: () => ({ sum: 0 }),
      on: {
        add: (self, n: number) => (self.state.sum += n),
        send: (self) => self.entity(sum, 'a').tell('work', undefined, { reliable: true }),
        async work(self) {
          for (const _ of [1, 2]) await self.entity(sum, 'b').ask('add', 5)
          if (outages-- > 0) throw new Fault('ask-expired', 'No answer', { outcome: 'unknown' })
          self.state.sum++
        },
      },
    })
    await using node = await startTestNode()
    const asked = node.entity(sum, 'a').ask(how === 'reliably' ? 'send' : 'work', undefined, { retry: true })
    await node.advance(120_000)
    await asked
    expect(await Promise.all(['a', 'b'].map((key) => node.entity(sum, key).ask('add', 0)))).toEqual([1, 10])
  },
)

test('a retried ask is forwarded once, but not deferred or forwarded after a change', async () => {
  const sum = defineEntity('sum', {
    state: () => ({ sum: 0 }),
    on: {
      add: (self) => ++self.state.sum,
      pass: (self, own: number) => ((self.state.sum += own), self.forward(self.entity(sum, 'b'), 'add')),
      defer: (self) => (self.state.sum++, self.defer()),
    },
  })
  await using node = await startTestNode()
  const ask = (name, payload?) => codeOf(node.entity(sum, 'a').ask(name, payload, { retryKey: 'k' }))
  const replies = [
    await ask('pass', 0),
    await ask('pass', 0),
    await ask('pass', 1),
    await ask('defer'),
    await ask('add'),
  ]
  expect(replies).toEqual([1, 1, 'ask-after-change', 'reply-misused', 1])
})
