// Durable timers use wall time, survive restarts, and take effect once per firing.
import { expect, test } from 'vitest'
import { defineActor, Fault } from '../../../index.ts'
import { ManualClock, startTestNode } from '../../../scenarios/testing/index.ts'
import { MemoryJournal } from '../../../node/journal/memory-journal.ts'
import { afterFiring, afterActivation, catchUpBeatsMax } from '../../../runtime/durable/catch-up.ts'
import { durableDelayMsMax, durableTimersMax } from '../../../runtime/durable/timers/durable-timer.ts'
import { clockwork, trouble } from './timer-actor.ts'
import { givingUp } from './giving-up.ts'
import type { CatchUp } from '../../../runtime/contracts/commit.ts'

async function started(catchUp: CatchUp, how: 'after' | 'every', ms: number): Promise<MemoryJournal> {
  trouble.failures = 0
  const journal = new MemoryJournal(new ManualClock())
  const node = await startTestNode({ journal })
  const ref = await node.spawn(clockwork, 'c')
  await ref.ask(how, { ms, options: { catchUp } })
  return journal
}

/** Advances time while the actor is down. */
async function asleep(catchUp: CatchUp, how: 'after' | 'every', ms: number, sleepMs: number) {
  trouble.failures = 0
  const node = await startTestNode()
  const ref = await node.spawn(clockwork, 'c')
  await ref.ask(how, { ms, options: { catchUp } })
  ref.stop()
  await node.advance(sleepMs)
  await node.spawn(clockwork, 'c')
  await node.advance(0)
  return { node, ref }
}

test('a one-shot is due once, and its removal is in the record of its handler', async () => {
  await using node = await startTestNode()
  const ref = await node.spawn(clockwork, 'c')
  await ref.ask('after', { ms: 1_000 })
  await node.advance(999)
  expect(await ref.ask('beats')).toEqual([])
  await node.advance(1)
  expect(await ref.ask('beats')).toEqual(['x'])
  await node.advance(100_000)
  expect(await ref.ask('beats')).toEqual(['x'])
  expect(await node.runtime.host.durability?.journal.read('c', 1, 10)).toHaveLength(2)
})

test('a periodic timer fires at a fixed rate', async () => {
  await using node = await startTestNode()
  const ref = await node.spawn(clockwork, 'c')
  await ref.ask('every', { ms: 1_000 })
  await node.advance(3_500)
  expect(await ref.ask('beats')).toHaveLength(3)
  ref.kill()
  await node.advance(600)
  expect(await ref.ask('beats')).toHaveLength(4)
})

test('a timer started by a failing handler does not fire', async () => {
  await using node = await startTestNode()
  const ref = await node.spawn(clockwork, 'c')
  ref.tell('startAndFail', { ms: 10 })
  await node.advance(1_000)
  expect(await ref.ask('beats')).toEqual([])
})

test('a cancelled timer does not fire, even if started in the same handler', async () => {
  await using node = await startTestNode()
  const ref = await node.spawn(clockwork, 'c')
  await ref.ask('after', { ms: 10 })
  expect(await ref.ask('cancel', 'beat')).toBe(true)
  expect(await ref.ask('cancel', 'beat')).toBe(false)
  expect(await ref.ask('startAndCancel', { ms: 10 })).toEqual([true, false])
  await node.advance(1_000)
  expect(await ref.ask('beats')).toEqual([])
})

test('durable and in-memory timers share their keys', async () => {
  await using node = await startTestNode()
  const ref = await node.spawn(clockwork, 'c')
  await ref.ask('after', { ms: 10 })
  await ref.ask('volatile', { ms: 20 })
  await node.advance(100)
  expect(await ref.ask('beats')).toEqual(['volatile'])
  await ref.ask('volatile', { ms: 20 })
  await ref.ask('after', { ms: 10 })
  await node.advance(100)
  expect(await ref.ask('beats')).toEqual(['volatile', 'x'])
})

test.each([
  ['skip', 'after', 0],
  ['once', 'after', 1],
  ['each', 'after', 1],
  ['skip', 'every', 0],
  ['once', 'every', 1],
  ['each', 'every', 5],
] as const)(
  'with catchUp %s, a timer from %s delivers %i of 5 missed firings',
  async (catchUp, how, count) => {
    const { node, ref } = await asleep(catchUp, how, 1_000, 5_500)
    expect(await ref.ask('beats')).toHaveLength(count)
    await node.advance(500)
    expect(await ref.ask('beats')).toHaveLength(count + (how === 'every' ? 1 : 0))
    const skipped = { skip: how === 'every' ? 5 : 1, once: how === 'every' ? 4 : 0, each: 0 }[catchUp]
    expect(node.runtime.host.totals.timerBeatsSkipped).toBe(skipped)
    await node[Symbol.asyncDispose]()
  },
)

test('commits skipped firings and clears the wake time', async () => {
  const { node } = await asleep('skip', 'after', 1_000, 5_000)
  expect(await node.runtime.host.durability?.journal.wakes(Infinity, 10)).toEqual([])
  await node[Symbol.asyncDispose]()
})

test('survives a process restart', async () => {
  const journal = await started('once', 'every', 1_000)
  await using node = await startTestNode({ journal })
  const ref = await node.spawn(clockwork, 'c')
  await node.advance(1_000)
  expect(await ref.ask('beats')).toEqual(['x'])
})

test('stores the wake time in the journal', async () => {
  await using node = await startTestNode()
  const { journal } = node.runtime.host.durability!
  const ref = await node.spawn(clockwork, 'c')
  const wakes = async () =>
    (await journal.wakes(Infinity, 10)).map(({ wakeMs }) => wakeMs - node.clock.wall())
  await ref.ask('after', { ms: 500, options: { key: 'a' } })
  await ref.ask('after', { ms: 200, options: { key: 'b' } })
  expect(await wakes()).toEqual([200])
  await node.advance(200)
  expect(await wakes()).toEqual([300])
  await node.advance(300)
  expect(await wakes()).toEqual([])
})

test('stores the wake time even if the first write was rejected', async () => {
  const journal = new MemoryJournal(new ManualClock())
  const stubborn = defineActor('stubborn', {
    events: { tried: () => undefined },
    on: {
      async begin(self) {
        self.after(500, 'ring', undefined, { durable: true })
        await self.persist('tried').catch(() => {})
        await self.persist('tried')
      },
      ring: () => undefined,
    },
  })
  await using node = await startTestNode({ journal })
  const ref = await node.spawn(stubborn, 's')
  journal.failNext(new Fault('journal-full', 'Cannot keep it: the disk is full', { hint: 'Make room.' }))
  await ref.ask('begin')
  expect(await journal.wakes(Infinity, 10)).toEqual([{ id: 's', wakeMs: node.clock.wall() + 500 }])
})

test('retries a failing firing up to triesMax', async () => {
  await using node = await startTestNode()
  const ref = await node.spawn(givingUp(clockwork), 'c')
  trouble.failures = 2
  await ref.ask('every', { ms: 1_000 })
  await node.advance(1_500)
  expect(await ref.ask('beats')).toHaveLength(1)
  await node.advance(60_000)
  const { length } = await ref.ask('beats')
  trouble.failures = 3
  await node.advance(1_000)
  expect(node.runtime.host.deadLetters.counts()).toEqual({ 'message-poisoned': 1 })
  trouble.failures = 0
  await node.advance(1_000)
  expect(await ref.ask('beats')).toHaveLength(length + 1)
})

test('retries a firing that cannot be committed', async () => {
  await using node = await startTestNode()
  const ref = await node.spawn(clockwork, 'c')
  trouble.failures = 0
  await ref.ask('after', { ms: 1_000 })
  const journal = node.runtime.host.durability!.journal as MemoryJournal
  journal.failNext(new Fault('journal-full', 'Cannot keep it: full', { hint: 'Make room.' }))
  await node.advance(1_000)
  expect(await ref.ask('beats')).toEqual([])
  await node.advance(2_000)
  expect(await ref.ask('beats')).toEqual(['x'])
})

test('rejects an invalid time, message, policy or timer count', async () => {
  const plain = defineActor('plain', {
    on: { go: (self) => self.after(1, 'go', 0, { durable: true }) },
  })
  await using node = await startTestNode()
  const ref = await node.spawn(clockwork, 'c')
  for (const ms of [-1, Number.NaN, Infinity, durableDelayMsMax + 1])
    await expect(ref.ask('after', { ms })).rejects.toMatchObject({ code: 'timer-invalid' })
  await expect(ref.ask('every', { ms: 0 })).rejects.toMatchObject({ code: 'timer-invalid' })
  await expect(ref.ask('after', { ms: 1, name: 'never' })).rejects.toMatchObject({ code: 'message-unknown' })
  const odd = { catchUp: 'twice' } as never
  await expect(ref.ask('after', { ms: 1, options: odd })).rejects.toMatchObject({ code: 'timer-invalid' })
  const volatile = await node.spawn(plain, 'p')
  await expect(volatile.ask('go')).rejects.toMatchObject({ code: 'actor-volatile' })
  for (let i = 0; i < durableTimersMax; i++) await ref.ask('after', { ms: 1e6, options: { key: `${i}` } })
  await expect(ref.ask('after', { ms: 1, options: { key: 'more' } })).rejects.toMatchObject({
    code: 'timers-full',
  })
  await ref.ask('after', { ms: durableDelayMsMax, options: { key: '0' } })
})

const timer = { key: 'k', name: 'n', payload: 0, dueMs: 1_000, periodMs: 10 }

test('catchUp each is bounded and counts skipped firings', () => {
  const { timer: next, skipped } = afterFiring(
    { ...timer, catchUp: 'each' },
    1_000 + 10 * (catchUpBeatsMax + 5),
  )
  expect(skipped).toBe(5)
  expect(next?.dueMs).toBe(1_000 + 10 * 6)
})

test('a clock that was set back only delays', () => {
  expect(afterFiring({ ...timer, catchUp: 'once' }, 500)).toEqual({
    timer: { ...timer, catchUp: 'once', dueMs: 1_010 },
    skipped: 0,
  })
  expect(afterActivation({ ...timer, catchUp: 'skip' }, 500).skipped).toBe(0)
})
