// Tests remote delivery and per-sender ordering across moves and link failures.
import { describe, expect, test } from 'vitest'
import { defineActor } from 'troupe'
import { hopsMax } from '../../../transports/link/dispatch.ts'
import { Far } from '../../../runtime/far.ts'
import { heldMax } from '../../../transports/link/roads.ts'
import { roadsMax } from '../../../transports/link/road-map.ts'
import { settling } from '../../../runtime/cell-flags.ts'
import { seededRandom } from '../../../runtime/random.ts'
import { Yard } from './yard.ts'
import type { Home } from '../../../transports/link/record.ts'
import type { Link } from '../../../transports/link/link.ts'
import type { LocalRef } from '../../../runtime/ref.ts'
import type { Traveller } from '../../../transports/link/traveller.ts'

const upTo = (count: number): number[] => [...Array(count).keys()]

/** The rejection reason. */
function codeOf(promise: Promise<unknown>): Promise<unknown> {
  return promise.then(
    () => 'kept',
    (fault: unknown) => Object(fault).code,
  )
}

function tellAll(ref: LocalRef, payloads: readonly unknown[]): void {
  for (const payload of payloads) ref.tell('note', payload)
}

describe('while a lookup is pending', () => {
  test('queues messages in order behind a single lookup', async () => {
    const yard = new Yard(2)
    const log = await yard.root(1, 'a')
    yard.holdAnswers()
    tellAll(yard.ref(0, 'a'), [1, 2])
    const asked = yard.ref(0, 'a').ask('count')
    // Another ref of the same actor is the same actor.
    tellAll(yard.ref(0, 'a'), [3])
    expect(yard.station(0).roads.held).toBe(4)
    yard.giveAnswers()
    expect(await asked).toBe(2)
    expect(log).toEqual([1, 2, 3])
    expect(yard.questions).toEqual(['a'])
    expect(yard.station(0).roads.held).toBe(0)
  })

  test('queues a marker from another node and answers it at the node boundary', async () => {
    const yard = new Yard(2)
    await yard.root(1, 'a')
    const { roads } = yard.station(0)
    const answers: unknown[] = []
    // Omitted members are unused.
    const answering = { thread: -2, flushed: (id: number, { thread }: Home) => answers.push([id, thread]) }
    roads.links.set(answering as unknown as Link)
    yard.holdAnswers()
    roads.route({ type: 'flush', to: new Far('a'), id: 7, replyTo: -2 })
    expect(answers).toEqual([])
    yard.giveAnswers()
    await yard.settle()
    expect(answers).toEqual([[7, 0]])
  })

  test('a marker waits behind a message whose second lookup may activate the target', async () => {
    let looks = 0
    class Late extends Yard {
      override homeFor(thread: number, path: string): Home | undefined {
        if (looks++ > 0) return super.homeFor(thread, path)
        this.holdAnswers()
        return undefined
      }
    }
    const yard = new Late(2)
    const log = await yard.root(1, 'a')
    const { roads } = yard.station(0)
    const answers: unknown[] = []
    const other = { thread: -2, flushed: (_id: number, home: Home | null) => answers.push(home?.thread) }
    roads.links.set(other as unknown as Link)
    yard.holdAnswers()
    roads.route({ type: 'stop', to: new Far('a'), hops: 0 })
    yard.ref(0, 'a').tell('note', 1)
    roads.route({ type: 'flush', to: new Far('a'), id: 7, replyTo: -2 })
    yard.giveAnswers()
    expect([log, answers]).toEqual([[], []])
    yard.giveAnswers()
    await yard.settle()
    expect([log, answers]).toEqual([[1], [0]])
  })

  test('returns a marker instead of passing it to a thread when the route is being removed', async () => {
    const yard = new Yard(2)
    const { roads } = yard.station(0)
    const sent: unknown[] = []
    const isClosed = false
    const other = {
      thread: -2,
      isClosed,
      flush: (_to: Far, id: number) => sent.push(id),
    }
    roads.links.set(other as unknown as Link)
    roads.local.leaving({ top: 'a', thread: 0, epoch: 0 })
    const there = { top: 'a', thread: -2, epoch: 0 }
    roads.endedAt(there)
    roads.local.left(there)
    await yard.root(1, 'a')
    // That node's marker is also waiting for the lookup.
    roads.route({ type: 'flush', to: new Far('a'), id: 7, replyTo: -2 })
    await yard.settle()
    expect(sent).toEqual([1])
    await yard.clock.advance(1_000)
    expect(sent).toEqual([1, 7, 1])
  })

  test('limits queued messages', async () => {
    const yard = new Yard(2)
    const log = await yard.root(1, 'a')
    yard.holdAnswers()
    const ref = yard.ref(0, 'a')
    tellAll(ref, upTo(heldMax + 2))
    expect(yard.station(0).runtime.host.deadLetters.counts()).toEqual({ 'wire-full': 2 })
    yard.giveAnswers()
    await yard.settle()
    expect(log).toEqual(upTo(heldMax))
  })

  test('applies the limit across all paths', async () => {
    const yard = new Yard(2)
    yard.holdAnswers()
    for (const index of upTo(10)) tellAll(yard.ref(0, `a${index}`), upTo(heldMax / 10 + 1))
    expect(yard.station(0).roads.held).toBe(heldMax)
    expect(yard.station(0).runtime.host.deadLetters.counts()).toEqual({ 'wire-full': 10 })
  })

  test('queued asks and offers time out', async () => {
    const yard = new Yard(2)
    const log = await yard.root(1, 'a')
    yard.holdAnswers()
    const ref = yard.ref(0, 'a')
    const asked = codeOf(ref.ask('count', null, { timeoutMs: 50 }))
    const offered = codeOf(ref.offer('note', 1, { timeoutMs: 50 }))
    await yard.clock.advance(5_000)
    expect([await asked, await offered]).toEqual(['ask-expired', 'offer-expired'])
    yard.giveAnswers()
    await yard.clock.advance(5_000)
    expect(log).toEqual([])
    expect(yard.station(0).replies.count).toBe(0)
  })
})

describe('when the target does not exist', () => {
  const unknown = expect.objectContaining({ code: 'actor-unknown' })

  test('a tell is a dead letter where it was sent, an ask and an offer end at once', async () => {
    const yard = new Yard(2)
    const ref = yard.ref(0, 'nobody')
    ref.tell('note', 1)
    ref.stop()
    ref.kill()
    await expect(ref.ask('count')).rejects.toEqual(unknown)
    await expect(ref.offer('note')).rejects.toEqual(unknown)
    expect(yard.dead(0).map(({ reason }) => reason)).toEqual(['actor-unknown', 'actor-unknown'])
  })

  test('a path under a remote root becomes a dead letter at its home', async () => {
    const yard = new Yard(2)
    await yard.root(1, 'a')
    const ref = yard.ref(0, 'a/nobody')
    ref.tell('note', 1)
    await expect(ref.ask('count')).rejects.toEqual(unknown)
    await expect(ref.offer('note')).rejects.toEqual(unknown)
    expect(yard.dead(0)).toEqual([])
    expect(yard.dead(1)).toHaveLength(2)
  })

  test('a path under a local root needs no lookup', async () => {
    const yard = new Yard(2)
    await yard.root(0, 'a')
    yard.ref(0, 'a/nobody').tell('note', 1)
    await yard.settle()
    expect(yard.dead(0)).toHaveLength(1)
  })

  test('a root spawned later receives subsequent messages', async () => {
    const yard = new Yard(2)
    const ref = yard.ref(0, 'a')
    ref.tell('note', 'early')
    await yard.settle()
    const log = await yard.root(1, 'a')
    ref.tell('note', 'late')
    await yard.settle()
    expect(log).toEqual(['late'])
  })
})

describe('a root that has moved', () => {
  async function moved(options: ConstructorParameters<typeof Yard>[1] = {}): Promise<{
    yard: Yard
    log: unknown[]
    ref: LocalRef
  }> {
    const yard = new Yard(3, options)
    const log = await yard.root(1, 'a')
    const ref = yard.ref(0, 'a')
    tellAll(ref, ['before'])
    await yard.clock.advance(1_000)
    yard.leave(1, 'a')
    return { yard, log, ref }
  }

  async function come(yard: Yard, log: unknown[], to = 2, from = 1): Promise<void> {
    const home = await yard.come(to, 'a', log)
    yard.station(from).roads.local.left(home)
  }

  test('has its messages queued in order during the move', async () => {
    const { yard, log, ref } = await moved()
    tellAll(ref, [1, 2])
    await yard.settle()
    tellAll(ref, [3])
    tellAll(yard.ref(1, 'a'), ['there'])
    await yard.settle()
    expect([log, yard.station(1).roads.held]).toEqual([['before'], 4])
    await come(yard, log)
    await yard.settle()
    expect(log.filter((entry) => typeof entry === 'number')).toEqual([1, 2, 3])
    expect(log).toHaveLength(5)
  })

  test('has retransmitted markers deduplicated', async () => {
    const { yard, log, ref } = await moved()
    tellAll(ref, [1])
    yard.station(0).roads.moved({ top: 'a', thread: 2, epoch: 2 })
    await yard.clock.advance(20_000)
    expect([yard.station(0).roads.flushing, yard.station(1).roads.held]).toEqual([1, 2])
    await come(yard, log)
    await yard.settle()
    expect([yard.station(0).roads.flushing, log]).toEqual([0, ['before', 1]])
  })

  test('has one marker per route queued while its home is unknown', async () => {
    const { yard, log, ref } = await moved()
    tellAll(ref, [1])
    yard.station(1).roads.local.stayed('a', 0)
    yard.station(1).roads.local.gone('a')
    yard.holdAnswers()
    yard.station(0).roads.moved({ top: 'a', thread: 2, epoch: 2 })
    await yard.clock.advance(20_000)
    expect([yard.station(0).roads.flushing, yard.station(1).roads.held]).toEqual([1, 2])
    await yard.come(2, 'a', log)
    yard.giveAnswers()
    await yard.settle()
    expect([yard.station(0).roads.flushing, log]).toEqual([0, ['before', 1]])
  })

  test('gets a new route only after bypassing messages have arrived', async () => {
    const { yard } = await moved()
    yard.homes.clear()
    const { roads } = yard.station(0)
    const road = roads.map.get('a')!
    roads.flushes.begin(road, road.link!)
    const past = roads.links.get(2)!
    road.count({ type: 'message' } as unknown as Traveller, past)
    roads.flushed(road.flushId!, undefined)
    expect([roads.flushing, road.link, road.isOver]).toEqual([1, past, false])
    await yard.settle()
    expect([roads.flushing, road.isOver]).toEqual([0, true])
  })

  test('is reached directly once the sender knows its home', async () => {
    const { yard, log, ref } = await moved()
    await come(yard, log)
    tellAll(ref, [1])
    await yard.settle()
    const forwarded = yard.station(1).roads.links.get(2)!
    expect(forwarded.messagesSent).toBe(1)
    tellAll(ref, [2, 3])
    await yard.settle()
    expect(forwarded.messagesSent).toBe(1)
    expect(yard.station(0).roads.links.get(2)!.messagesSent).toBe(2)
    expect(log).toEqual(['before', 1, 2, 3])
    // Only the initial lookup was made.
    expect(yard.questions).toEqual(['a'])
  })

  test('receives its queued messages if the move is aborted', async () => {
    const { yard, log, ref } = await moved()
    tellAll(ref, [1, 2])
    await yard.settle()
    const cell = await yard.root(1, 'a', log)
    yard.station(1).roads.local.stayed('a', 1)
    tellAll(ref, [3])
    await yard.settle()
    expect(cell).toEqual(['before', 1, 2, 3])
  })

  test('still accepts asks and offers', async () => {
    const { yard, log, ref } = await moved()
    const asked = ref.ask('count')
    const offered = ref.offer('note', 'offered')
    await yard.settle()
    await come(yard, log)
    expect(await asked).toBe(1)
    await offered
    expect(log).toEqual(['before', 'offered'])
    for (const station of yard.stations) expect(station.replies.count).toBe(0)
  })

  test('keeps its latest home despite stale hints', async () => {
    const { yard, log, ref } = await moved()
    await come(yard, log)
    tellAll(ref, [1])
    await yard.settle()
    const old: Home = { top: 'a', thread: 1, epoch: 1 }
    yard.station(0).roads.moved(old)
    yard.station(0).roads.moved({ top: 'never heard of', thread: 1, epoch: 7 })
    tellAll(ref, [2])
    await yard.settle()
    expect(log).toEqual(['before', 1, 2])
    expect(yard.station(1).roads.links.get(2)!.messagesSent).toBe(1)
  })

  test('keeps per-sender order for any frame delay', async () => {
    for (const seed of upTo(40)) {
      const random = seededRandom(seed)
      const { yard, log } = await moved({ delayMs: () => random.integer(20) })
      const senders = [0, 1, 2].map((thread) => ({ thread, ref: yard.ref(thread, 'a'), sent: 0 }))
      const send = async (): Promise<void> => {
        for (const sender of senders)
          for (const _ of upTo(random.integer(4)))
            sender.ref.tell('note', { from: sender.thread, number: sender.sent++ })
        await yard.clock.advance(random.integer(15))
      }
      let at = 1
      for (const move of upTo(6)) {
        await send()
        const to = (at + 1 + random.integer(2)) % 3
        if (move > 0) await yard.clock.advance(200)
        if (move > 0) yard.leave(at, 'a')
        await send()
        await come(yard, log, to, at)
        at = to
        await send()
      }
      await yard.clock.advance(1_000)
      for (const { thread, sent } of senders) {
        const got = log.filter((entry) => Object(entry).from === thread).map((entry) => Object(entry).number)
        expect([seed, thread, got]).toEqual([seed, thread, upTo(sent)])
      }
    }
  })
})

test('messages returned by an old home precede newer ones', async () => {
  const yard = new Yard(2, { delayMs: () => 10 })
  const log = await yard.root(1, 'a')
  const ref = yard.ref(0, 'a')
  tellAll(ref, [0])
  await yard.clock.advance(100)
  yard.leave(1, 'a')
  yard.homes.set('a', { top: 'a', thread: 0, epoch: 2 })
  yard.station(1).roads.local.left(yard.homes.get('a')!)
  // Send the third after the first has returned but before the second.
  for (const [payload, thenMs] of [
    [1, 15],
    [2, 7],
    [3, 15],
  ] as const) {
    tellAll(ref, [payload])
    await yard.clock.advance(thenMs)
  }
  expect(yard.station(0).roads.held).toBe(3)
  await yard.root(0, 'a', log)
  await yard.clock.advance(100)
  expect(log).toEqual([0, 1, 2, 3])
})

test('a marker stays behind a message to a child that had a separate lookup', async () => {
  const yard = new Yard(2)
  const log: unknown[] = []
  const child = defineActor('child', { on: { note: (_self, payload: number) => void log.push(payload) } })
  const parent = defineActor('parent', { started: (self) => void self.spawn(child, 'child'), on: {} })
  await yard.root(1, 'a')
  tellAll(yard.ref(0, 'a'), [0])
  await yard.settle()
  yard.ref(1, 'a').stop()
  await yard.settle()
  yard.station(1).roads.local.gone('a')
  yard.holdAnswers()
  tellAll(yard.ref(0, 'a/child'), [1])
  await yard.settle()
  await yard.spawn(0, 'a', parent)
  expect(yard.station(0).roads.local.came(yard.homes.get('a')!)).toBe(true)
  for (const path of ['a', 'a/child']) yard.station(0).runtime.cellAt(path)!.flags |= settling
  tellAll(yard.ref(0, 'a/child'), [2])
  await yard.settle()
  expect([log, yard.questions.slice(-2)]).toEqual([[], ['a/child', 'a']])
  yard.giveAnswers()
  await yard.settle()
  expect(log).toEqual([1, 2])
})

test('removes the route to a root that stopped before its move was confirmed', async () => {
  const yard = new Yard(2)
  const log = await yard.root(0, 'a')
  yard.leave(0, 'a')
  tellAll(yard.ref(0, 'a'), [1])
  const { roads } = yard.station(0)
  const home = await yard.come(1, 'a', log)
  roads.endedAt(home)
  roads.local.left(home)
  await yard.settle()
  expect([log, roads.map.get('a')]).toEqual([[1], undefined])
})

test('removes the route to a root that stopped after an unobserved move', async () => {
  const yard = new Yard(3)
  const log = await yard.root(1, 'a')
  tellAll(yard.ref(0, 'a'), [1])
  await yard.settle()
  const { roads } = yard.station(0)
  roads.endedAt({ top: 'a', thread: 2, epoch: yard.homes.get('a')!.epoch + 1 })
  await yard.settle()
  expect([log, roads.map.get('a')]).toEqual([[1], undefined])
})

describe('a message in a forwarding loop', () => {
  class Carousel extends Yard {
    /** Each runtime resolves the root to the other. */
    override homeFor(thread: number, path: string): Home | undefined {
      return path === 'lost' ? { top: path, thread: 1 - thread, epoch: 1 } : super.homeFor(thread, path)
    }
  }

  test(`is dropped after ${hopsMax} hops`, async () => {
    const yard = new Carousel(2)
    const ref = yard.ref(0, 'lost')
    ref.tell('note', 1)
    ref.stop()
    ref.kill()
    const unknown = expect.objectContaining({ code: 'actor-unknown' })
    await expect(ref.ask('count')).rejects.toEqual(unknown)
    await expect(ref.offer('note')).rejects.toEqual(unknown)
    await yard.settle()
    expect([...yard.dead(0), ...yard.dead(1)].map(({ name }) => name).toSorted()).toEqual(['count', 'note'])
    const sent = yard.stations.map(({ roads }) => roads.links.values().next().value!.messagesSent)
    expect(sent[0]! + sent[1]!).toBe(3 * (hopsMax + 1))
  })
})

describe('when a wire is lost', () => {
  test('reroutes unsent messages in order, before newer ones', async () => {
    const yard = new Yard(3, { recordsMax: 64 })
    const log = await yard.root(1, 'a')
    const ref = yard.ref(0, 'a')
    tellAll(ref, [-1])
    await yard.settle()
    await yard.root(2, 'a', log)
    // The first frame is lost in flight; the others are still queued.
    tellAll(ref, upTo(500))
    yard.wire(1, 0).cut()
    tellAll(ref, [500])
    await yard.settle()
    tellAll(ref, [501])
    await yard.settle()
    expect(log).toEqual([-1, ...upTo(502).slice(64)])
    expect(yard.station(0).lostRecords).toBe(64)
  })

  test('keeps the order of messages around an unsent flush', async () => {
    const yard = new Yard(3, { recordsMax: 64 })
    const log = await yard.root(1, 'a')
    const ref = yard.ref(0, 'a')
    tellAll(ref, [-1])
    await yard.settle()
    yard.leave(1, 'a')
    const home = await yard.come(2, 'a', log)
    tellAll(ref, upTo(200))
    // The home update overtakes the messages, so new ones wait for a flush that is also queued.
    yard.station(0).roads.moved(home)
    tellAll(ref, [200, 201])
    expect(yard.station(0).roads.held).toBe(2)
    yard.wire(1, 0).cut()
    await yard.settle()
    expect(log).toEqual([-1, ...upTo(202).slice(64)])
  })

  test('reroutes an unsent ask, which gets one reply', async () => {
    const yard = new Yard(3, { recordsMax: 64 })
    const log = await yard.root(1, 'a')
    const ref = yard.ref(0, 'a')
    tellAll(ref, [-1])
    await yard.settle()
    tellAll(ref, upTo(200))
    const asked = ref.ask('count')
    const offered = ref.offer('note', 'offered')
    await yard.root(2, 'a', log)
    yard.wire(1, 0).cut()
    expect(await asked).toBeGreaterThan(100)
    await offered
    expect(yard.station(0).replies.count).toBe(0)
    expect(log.at(-1)).toBe('offered')
  })

  test('queues messages until the new home is reachable', async () => {
    const yard = new Yard(2)
    await yard.root(1, 'a')
    const ref = yard.ref(0, 'a')
    tellAll(ref, [0])
    await yard.settle()
    yard.homes.set('a', { top: 'a', thread: 7, epoch: 2 })
    yard.wire(1, 0).cut()
    await yard.settle()
    tellAll(ref, [1, 2])
    await yard.settle()
    expect(yard.station(0).roads.held).toBe(2)
    expect(yard.dead(0)).toEqual([])
  })

  test('messages for a root that does not come back are dead letters', async () => {
    const yard = new Yard(2)
    await yard.root(1, 'a')
    const ref = yard.ref(0, 'a')
    tellAll(ref, [0])
    await yard.settle()
    yard.holdAnswers()
    yard.wire(1, 0).cut()
    await yard.settle()
    tellAll(ref, [1])
    yard.homes.delete('a')
    yard.giveAnswers()
    await yard.settle()
    expect(yard.dead(0)).toEqual([{ reason: 'actor-unknown', name: 'note' }])
  })
})

test(`evicts the oldest of more than ${roadsMax} routes without losing or reordering messages`, async () => {
  const yard = new Yard(2)
  const log = await yard.root(1, 'top')
  const oldest = yard.ref(0, 'top')
  oldest.tell('note', 0)
  for (const index of upTo(roadsMax - 1)) {
    const top = `root ${index}`
    yard.homes.set(top, { top, thread: 1, epoch: 1 })
    yard.ref(0, top).stop()
    if (index % 10_000 === 0) await yard.settle()
  }
  await yard.settle()
  expect([...yard.station(0).roads.all()]).toHaveLength(roadsMax)
  yard.homes.set('new', { top: 'new', thread: 1, epoch: 1 })
  oldest.tell('note', 1)
  yard.ref(0, 'new').stop()
  oldest.tell('note', 2)
  await yard.settle()
  expect([...yard.station(0).roads.all()]).toHaveLength(roadsMax)
  oldest.tell('note', 3)
  await yard.settle()
  expect(log).toEqual([0, 1, 2, 3])
  expect(yard.questions.filter((path) => path === 'top')).toHaveLength(2)
})
