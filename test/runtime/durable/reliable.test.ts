// Committed reliable messages take effect once and in order despite failures.
import { beforeEach, describe, expect, test } from 'vitest'
import { defineActor, Fault } from '../../../index.ts'
import { ManualClock, startTestNode } from '../../../scenarios/testing/index.ts'
import { MemoryJournal } from '../../../node/journal/memory-journal.ts'
import { isQuiet } from '../../../runtime/durable/passivation-check.ts'
import { outboxLettersMax } from '../../../runtime/durable/reliable/outbox.ts'
import { lettersUnderWayMax } from '../../../runtime/durable/reliable/send-window.ts'
import { sendersMax } from '../../../runtime/durable/reliable/inbox.ts'
import { listener, saver, teller, tried } from './bank.ts'
import { givingUp } from './giving-up.ts'
import type { Append } from '../../../runtime/contracts/journal.ts'
import type { Ref } from '../../../index.ts'
import type { TestNode } from '../../../scenarios/testing/index.ts'

const full = new Fault('journal-full', 'Cannot keep it: the disk is full', { hint: 'Make room.' })
const failed = new Fault('journal-failed', 'Cannot keep it: the disk has failed', {
  hint: 'Look at the disk.',
  outcome: 'unknown',
})

const journalOf = (node: TestNode): MemoryJournal => node.runtime.host.durability?.journal as MemoryJournal

/** Two tellers that send to each other. */
async function bank(journal = new MemoryJournal(new ManualClock())) {
  const node = await startTestNode({ journal })
  const ada = await node.spawn(teller, 'bank/ada')
  const bob = await node.spawn(teller, 'bank/bob')
  const owes = (path: string): number =>
    node.runtime.cellAt(path)?.extrasIfAny?.durable?.deliveryState.unackedCount ?? -1
  return { node, journal, ada, bob, owes }
}

/** The receiver is temporarily absent. */
async function gone(node: TestNode, ref: { stop(): void }): Promise<void> {
  ref.stop()
  await node.settle()
}

beforeEach(() => tried.clear())

test('a transfer takes effect once on both sides and empties the outbox', async () => {
  const { node, ada, bob, owes } = await bank()
  await ada.ask('transfer', { to: bob, id: 'a', amount: 5 })
  expect(owes('bank/ada')).toBe(1)
  await node.settle()
  expect(await bob.ask('balance')).toBe(105)
  await node.advance(1_000)
  expect(owes('bank/ada')).toBe(0)
  expect(isQuiet(node.runtime.cellAt('bank/ada')!)).toBe(true)
  await node.advance(100_000)
  expect(await bob.ask('log')).toEqual(['+a'])
  await node[Symbol.asyncDispose]()
})

test('sends nothing before it is durable', async () => {
  const { node, journal, ada, bob } = await bank()
  journal.hold()
  ada.tell('transfer', { to: bob, id: 'a', amount: 5 })
  await node.settle()
  expect(tried.size).toBe(0)
  journal.letGo()
  await node.settle()
  expect(await bob.ask('balance')).toBe(105)
  await node.stop()
})

test('does not send uncommitted messages along with committed ones', async () => {
  const second = Promise.withResolvers<void>()
  class SlowSecond extends MemoryJournal {
    override append(append: Append, done: (fault: Fault | undefined) => void): void {
      const own = { ...append, body: append.body.slice() }
      if (append.id !== 'bank/cid' || append.seq !== 2) super.append(own, done)
      else void second.promise.then(() => super.append(own, done))
    }
  }
  const { node, bob } = await bank(new SlowSecond(new ManualClock()))
  const cid = await node.spawn(teller, 'bank/cid')
  await cid.ask('balance')
  cid.tell('transferBoth', { to: bob, ids: ['a', 'b'] })
  await node.settle()
  expect([...tried.keys()]).toEqual(['a'])
  second.resolve()
  await node.settle()
  expect([...tried.keys()]).toEqual(['a', 'b'])
  await node.stop()
})

test('discards messages staged by a failing handler', async () => {
  const { node, ada, bob } = await bank()
  ada.tell('transferAndFail', { to: bob, id: 'a', amount: 5 })
  await node.advance(100_000)
  expect(tried.size).toBe(0)
  expect(await ada.ask('balance')).toBe(100)
  await node.stop()
})

test('sender and receiver each commit delivery state and events in one record', async () => {
  const { node, journal, ada, bob } = await bank()
  await ada.ask('transfer', { to: bob, id: 'a', amount: 5 })
  await node.settle()
  expect(await journal.read('bank/bob', 1, 10)).toHaveLength(1)
  expect(await journal.read('bank/ada', 1, 10)).toHaveLength(1)
  await node.stop()
})

test('preserves order beyond the send window', async () => {
  const { node, ada, bob } = await bank()
  const ids = Array.from({ length: 3 * lettersUnderWayMax }, (_, index) => `n${index}`)
  await ada.ask('notify', { to: bob, ids })
  expect(bobWaiting(node)).toBeLessThanOrEqual(lettersUnderWayMax)
  await node.settle()
  expect(await bob.ask('log')).toEqual(ids.map((id) => `+${id}`))
  await node.stop()
})

const bobWaiting = (node: TestNode): number => node.runtime.cellAt('bank/bob')?.waiting ?? 0

test('a durable-state actor commits the mark with its state', async () => {
  const journal = new MemoryJournal(new ManualClock())
  const first = await startTestNode({ journal })
  const ada = await first.spawn(saver, 'ada')
  const bob = await first.spawn(saver, 'bob')
  await ada.ask('transfer', { to: bob, id: 'a', amount: 5 })
  await first.settle()
  expect(await bob.ask('balance')).toBe(105)
  const next = await startTestNode({ journal })
  const again = await next.spawn(saver, 'bob')
  const sender = await next.spawn(saver, 'ada')
  await next.advance(100_000)
  expect(await again.ask('balance')).toBe(105)
  expect(await sender.ask('balance')).toBe(95)
  await next[Symbol.asyncDispose]()
})

test.each(['sender first', 'receiver first'])('resumes delivery after a node crash: %s', async (order) => {
  const { journal, ada, bob } = await bank()
  bob.stop()
  await ada.ask('transfer', { to: bob, id: 'a', amount: 5 })
  await using next = await startTestNode({ journal })
  const paths = order === 'sender first' ? ['bank/ada', 'bank/bob'] : ['bank/bob', 'bank/ada']
  for (const path of paths) await next.spawn(teller, path)
  await next.advance(10_000)
  expect(await next.find('bank/bob')?.ask('balance')).toBe(105)
  await next.advance(100_000)
  expect(await next.find('bank/bob')?.ask('log')).toEqual(['+a'])
})

test('retransmits a lost window as a batch', async () => {
  const { node, ada, bob } = await bank()
  await gone(node, bob)
  for (let i = 0; i < 20; i++) await ada.ask('transfer', { to: bob, id: `t${i}`, amount: 1 })
  await node.advance(500)
  const next = await node.spawn(teller, 'bank/bob')
  // The first retry takes at most 1.25 s.
  await node.advance(1_000)
  expect(await next.ask('balance')).toBe(120)
  await node[Symbol.asyncDispose]()
})

test('delivers to a receiver that is spawned later', async () => {
  await using node = await startTestNode()
  const ada = await node.spawn(teller, 'bank/ada')
  const bob = await node.spawn(teller, 'bank/bob')
  bob.stop()
  await node.settle()
  await ada.ask('transfer', { to: bob, id: 'a', amount: 5 })
  await node.advance(60_000)
  const before = node.runtime.host.deadLetters.counts()['actor-unknown']
  expect(before).toBeGreaterThan(1)
  expect(before).toBeLessThan(12)
  await node.spawn(teller, 'bank/bob')
  await node.advance(40_000)
  expect(await bob.ask('balance')).toBe(105)
})

describe('a handler that fails', () => {
  test('before its commit is retried, blocking later messages', async () => {
    const { node, ada, bob } = await bank()
    await ada.ask('transfer', { to: bob, id: 'a', amount: 5, failures: 2, how: 'early' })
    await ada.ask('transfer', { to: bob, id: 'b', amount: 7 })
    await node.advance(10_000)
    expect(await bob.ask('log')).toEqual(['+a', '+b'])
    expect(tried.get('a')).toBe(3)
    expect(node.runtime.host.deadLetters.total).toBe(0)
    await node[Symbol.asyncDispose]()
  })

  test('after its commit is not retried', async () => {
    const { node, ada, bob } = await bank()
    await ada.ask('transfer', { to: bob, id: 'a', amount: 5, failures: 9, how: 'late' })
    await ada.ask('transfer', { to: bob, id: 'b', amount: 7 })
    await node.advance(10_000)
    expect(await bob.ask('log')).toEqual(['+a', '+b'])
    expect(tried.get('a')).toBe(1)
    expect(node.runtime.host.deadLetters.counts()).toEqual({ 'handler-failed': 1 })
    await node[Symbol.asyncDispose]()
  })

  test('on every attempt is quarantined with triesMax, unblocking later messages', async () => {
    const { node, ada, owes } = await bank()
    const bob = await node.spawn(givingUp(teller), 'bank/cy')
    await ada.ask('transfer', { to: bob, id: 'a', amount: 5, failures: 99, how: 'early' })
    await ada.ask('transfer', { to: bob, id: 'b', amount: 7 })
    await node.advance(20_000)
    expect(await bob.ask('log')).toEqual(['+b'])
    expect(tried.get('a')).toBe(3)
    expect(node.runtime.host.deadLetters.counts()).toEqual({ 'message-poisoned': 1 })
    expect(owes('bank/ada')).toBe(0)
    await node[Symbol.asyncDispose]()
  })

  test('with an expected fault counts as handled', async () => {
    const { node, ada, bob, owes } = await bank()
    await ada.ask('transfer', { to: bob, id: 'a', amount: 5, how: 'refused' })
    await ada.ask('transfer', { to: bob, id: 'b', amount: 7 })
    await node.advance(20_000)
    expect(await bob.ask('log')).toEqual(['+b'])
    expect(tried.get('a')).toBe(1)
    expect(node.runtime.host.deadLetters.counts()).toEqual({ 'handler-failed': 1 })
    expect(owes('bank/ada')).toBe(0)
    await node[Symbol.asyncDispose]()
  })

  test('on a journal fault is retried until the write succeeds', async () => {
    const { node, journal, ada, bob } = await bank()
    await gone(node, bob)
    await ada.ask('transfer', { to: bob, id: 'a', amount: 5 })
    for (let i = 0; i < 5; i++) journal.failNext(full)
    await node.spawn(teller, 'bank/bob')
    await node.advance(100_000)
    expect(await bob.ask('log')).toEqual(['+a'])
    expect(tried.get('a')).toBe(6)
    await node[Symbol.asyncDispose]()
  })

  test.each([true, false])(
    'with an unknown commit outcome is resolved by recovery: stored %s',
    async (isKept) => {
      const { node, journal, ada, bob } = await bank()
      await gone(node, bob)
      await ada.ask('transfer', { to: bob, id: 'a', amount: 5 })
      journal.failNext(failed, isKept)
      await node.spawn(teller, 'bank/bob')
      await node.advance(100_000)
      expect(await bob.ask('log')).toEqual(['+a'])
      expect(tried.get('a')).toBe(isKept ? 1 : 2)
      await node[Symbol.asyncDispose]()
    },
  )
})

test('a mark whose record was refused goes into the next one', async () => {
  const stubborn = defineActor('stubborn', {
    state: () => ({ log: [] as string[] }),
    events: {
      was(state, id: string) {
        state.log.push(id)
      },
    },
    on: {
      async credit(self, { id }: { readonly id: string }) {
        await self.persist('was', 'large').catch(() => undefined)
        await self.persist('was', id)
      },
      log: (self) => self.state.log,
    },
  })
  await using node = await startTestNode()
  const ada = await node.spawn(teller, 'bank/ada')
  const odd = await node.spawn(stubborn, 'odd')
  await gone(node, odd)
  await ada.ask('notify', { to: odd as never, ids: ['a'] })
  journalOf(node).failNext(full)
  await node.spawn(stubborn, 'odd')
  await node.advance(1_500)
  expect(await odd.ask('log')).toEqual(['a'])
  const mark = node.runtime.cellAt('odd')?.extrasIfAny?.durable?.deliveryState.handled.get('bank/ada')
  expect(mark).toMatchObject({ upTo: 1 })
  await node.advance(100_000)
  expect(await odd.ask('log')).toEqual(['a'])
})

test('a message from a rejected record joins the next one without a sequence gap', async () => {
  const stubborn = defineActor('stubborn', {
    state: () => 0,
    events: { was: (state: number) => state + 1 },
    on: {
      async send(self, to: Ref) {
        to.tell('credit', { id: 'a', amount: 0 }, { reliable: true })
        await self.persist('was').catch(() => undefined)
        to.tell('credit', { id: 'b', amount: 0 }, { reliable: true })
        await self.persist('was')
      },
    },
  })
  await using node = await startTestNode()
  const odd = await node.spawn(stubborn, 'odd')
  const bob = await node.spawn(teller, 'bank/bob')
  journalOf(node).failNext(full)
  await odd.ask('send', bob)
  await node.settle()
  expect(await bob.ask('log')).toEqual(['+a', '+b'])
})

test('rejects stashing a reliable message', async () => {
  const stasher = defineActor('stasher', {
    state: () => 0,
    events: {},
    on: { credit: (self) => self.stash() },
  })
  const { node, ada } = await bank()
  const odd = await node.spawn(stasher, 'odd')
  await ada.ask('notify', { to: odd as never, ids: ['a'] })
  await node.advance(100_000)
  expect(node.entityManager.stuck.itemsOf('bank/ada')).toMatchObject([{ fault: { code: 'stash-misused' } }])
  await node[Symbol.asyncDispose]()
})

test('an unknown message stays stored without blocking other receivers', async () => {
  const { node, ada, bob, owes } = await bank()
  const deaf = defineActor('deaf', { state: () => 0, events: {}, on: { hi: () => 'hi' } })
  const odd = await node.spawn(deaf, 'odd')
  await ada.ask('notify', { to: odd as never, ids: ['a'] })
  await ada.ask('notify', { to: bob, ids: ['b'] })
  await node.advance(20_000)
  expect(await bob.ask('log')).toEqual(['+b'])
  expect(node.entityManager.stuck.itemsOf('bank/ada')).toMatchObject([{ fault: { code: 'message-unknown' } }])
  expect(owes('bank/ada')).toBe(1)
  await node[Symbol.asyncDispose]()
})

describe('to a non-durable actor', () => {
  test('deduplicates across actor restarts', async () => {
    const { node, ada } = await bank()
    const ear = await node.spawn(listener, 'ear')
    await ada.ask('notify', { to: ear as never, ids: ['a', 'b'] })
    await node.settle()
    expect(await ear.ask('log')).toEqual(['a', 'b'])
    node.runtime.cellAt('ear')?.signal({ type: 'restart' })
    await ada.ask('notify', { to: ear as never, ids: ['c'] })
    await node.advance(100_000)
    expect(await ear.ask('log')).toEqual(['c'])
    expect([...tried]).toEqual([
      ['a', 1],
      ['b', 1],
      ['c', 1],
    ])
    await node[Symbol.asyncDispose]()
  })

  test('retries a failing message up to triesMax', async () => {
    const { node, ada, owes } = await bank()
    const ear = await node.spawn(givingUp(listener), 'ear')
    await ada.ask('transfer', { to: ear as never, id: 'a', amount: 0, failures: 2 })
    await ada.ask('transfer', { to: ear as never, id: 'b', amount: 0, failures: 99 })
    await ada.ask('transfer', { to: ear as never, id: 'c', amount: 0, how: 'refused' })
    await node.advance(100_000)
    expect([...tried]).toEqual([
      ['a', 3],
      ['b', 3],
      ['c', 1],
    ])
    expect(node.runtime.host.deadLetters.counts()).toEqual({ 'message-poisoned': 1, 'handler-failed': 1 })
    expect(owes('bank/ada')).toBe(0)
    await node[Symbol.asyncDispose]()
  })

  test("resumes from the sender's acknowledged position after a node restart", async () => {
    const journal = new MemoryJournal(new ManualClock())
    const first = await startTestNode({ journal })
    const ada = await first.spawn(teller, 'bank/ada')
    const ear = await first.spawn(listener, 'ear')
    await ada.ask('notify', { to: ear as never, ids: ['a', 'b'] })
    await first.advance(2_000)
    await using next = await startTestNode({ journal })
    const sender = await next.spawn(teller, 'bank/ada')
    const later = await next.spawn(listener, 'ear')
    await sender.ask('notify', { to: later as never, ids: ['c'] })
    await next.settle()
    expect(await later.ask('log')).toEqual(['c'])
  })
})

test('only a durable actor can send them', async () => {
  const volatile = defineActor('volatile', {
    on: { go: (_self, to: Ref) => to.tell('credit', {}, { reliable: true }) },
  })
  await using node = await startTestNode()
  const bob = await node.spawn(teller, 'bank/bob')
  expect(() => bob.tell('credit', { id: 'a', from: '', amount: 0 }, { reliable: true })).toThrow(
    expect.objectContaining({ code: 'sender-volatile' }),
  )
  const odd = await node.spawn(volatile, 'v')
  await expect(odd.ask('go', bob)).rejects.toMatchObject({ code: 'sender-volatile' })
})

test('hooks can send them', async () => {
  const hooked = defineActor('hooked', {
    state: (to: Ref) => ({ to }),
    events: {},
    async recovered(self) {
      await undefined
      self.state.to.tell('credit', { id: 'recovered', amount: 0 }, { reliable: true })
    },
    started(self) {
      self.state.to.tell('credit', { id: 'started', amount: 0 }, { reliable: true })
      self.watch(self.state.to)
    },
    down(_self, ref) {
      ref.tell('credit', { id: 'down', amount: 0 }, { reliable: true })
    },
    on: { hi: () => 'hi' },
  })
  await using node = await startTestNode()
  const bob = await node.spawn(teller, 'bank/bob')
  await node.spawn(hooked, 'h', bob)
  await node.settle()
  expect(await bob.ask('log')).toEqual(['+recovered', '+started'])
  bob.stop()
  await node.settle()
  await node.spawn(teller, 'bank/bob')
  await node.advance(100_000)
  expect(await bob.ask('log')).toEqual(['+recovered', '+started', '+down'])
})

test('rejects an unserializable payload at the sender', async () => {
  const odd = defineActor('odd', {
    state: () => 0,
    events: {},
    on: {
      go: (_self, to: Ref) => to.tell('credit', { no: () => 0 }, { reliable: true }),
    },
  })
  await using node = await startTestNode({ strict: false })
  const bob = await node.spawn(teller, 'bank/bob')
  const ref = await node.spawn(odd, 'o')
  await expect(ref.ask('go', bob)).rejects.toMatchObject({ code: 'payload-unencodable' })
})

test('a full outbox rejects sends until it has capacity', async () => {
  await using node = await startTestNode()
  const ada = await node.spawn(teller, 'bank/ada')
  const bob = await node.spawn(teller, 'bank/bob')
  bob.stop()
  await node.settle()
  const ids = Array.from({ length: outboxLettersMax }, (_, index) => `${index}`)
  await expect(ada.ask('notify', { to: bob, ids: [...ids, 'more'] })).rejects.toMatchObject({
    code: 'outbox-full',
  })
  await ada.ask('notify', { to: bob, ids })
  await expect(ada.ask('notify', { to: bob, ids: ['more'] })).rejects.toMatchObject({ code: 'outbox-full' })
  await node.spawn(teller, 'bank/bob')
  await node.advance(40_000)
  expect((await bob.ask('log')).length).toBe(outboxLettersMax)
  await ada.ask('notify', { to: bob, ids: ['more'] })
})

test('a durable receiver takes more senders than the limit of a volatile one', async () => {
  const { node, ada, bob } = await bank()
  const { deliveryState } = node.runtime.cellAt('bank/bob')!.extras.durable!
  deliveryState.apply({ handled: Array.from({ length: sendersMax }, (_, i) => [`s${i}`, 's', 1] as const) })
  await ada.ask('notify', { to: bob, ids: ['a'] })
  await node.advance(2_000)
  expect(node.runtime.host.deadLetters.counts()).toEqual({})
  expect(await bob.ask('log')).toEqual(['+a'])
  await node.stop()
})

test('forged system messages become dead letters', async () => {
  const { node, bob } = await bank()
  const any = bob as unknown as { tell(name: string, payload?: unknown): void }
  for (const name of ['$reliable', '$ack', '$once', '$beat', '$other']) any.tell(name, { from: 1, key: '' })
  any.tell('$reliable', { from: 'x', sender: 'y', number: 1, settled: 0, name: '$reliable', payload: 0 })
  await node.settle()
  expect(node.runtime.host.deadLetters.counts()).toEqual({ 'message-unknown': 6 })
  await node[Symbol.asyncDispose]()
})

test('a definition cannot use a reserved message name', () => {
  expect(() => defineActor('odd', { on: { $ack: () => 0 } })).toThrow(
    expect.objectContaining({ code: 'definition-invalid' }),
  )
})

test('forget requires an empty outbox and resets the sender id', async () => {
  const forgetful = defineActor('forgetful', {
    state: () => 0,
    events: {},
    on: {
      send: (_self, { to, id }: { readonly to: Ref; readonly id: string }) =>
        to.tell('credit', { id, amount: 0 }, { reliable: true }),
      forget: (self) => self.forget(),
    },
  })
  await using node = await startTestNode()
  const odd = await node.spawn(forgetful, 'odd')
  const bob = await node.spawn(teller, 'bank/bob')
  await odd.ask('send', { to: bob, id: 'a' })
  await expect(odd.ask('forget')).rejects.toMatchObject({ code: 'letters-waiting' })
  await node.advance(2_000)
  await odd.ask('forget')
  await odd.ask('send', { to: bob, id: 'b' })
  await node.advance(2_000)
  expect(await bob.ask('log')).toEqual(['+a', '+b'])
})

test('rejects reliable sends and durable timers after the handler completes', async () => {
  const codes: string[] = []
  const behind = defineActor('behind', {
    state: () => 0,
    events: {},
    on: {
      async go(self, to: Ref) {
        self.after(1e6, 'go', undefined, { durable: true })
        void begun()
        async function begun(): Promise<void> {
          for (let i = 0; i < 50; i++) await undefined
          const attempts = [
            () => to.tell('credit', { id: 'a', amount: 0 }, { reliable: true }),
            () => self.after(1, 'go', undefined, { durable: true, key: 'k' }),
            () => self.cancel('go'),
          ]
          for (const attempt of attempts) {
            try {
              attempt()
            } catch (fault) {
              codes.push(Fault.is(fault) ? fault.code : 'other')
            }
          }
        }
      },
    },
  })
  await using node = await startTestNode()
  const bob = await node.spawn(teller, 'bank/bob')
  await (await node.spawn(behind, 'b')).ask('go', bob)
  await node.settle()
  expect(codes).toEqual(['handler-over', 'handler-over', 'handler-over'])
  expect(isQuiet(node.runtime.cellAt('b')!)).toBe(true)
})
