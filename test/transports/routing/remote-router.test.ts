// Tests remote delivery and per-sender ordering across moves and link failures.
import { describe, expect, test } from 'vitest'
import { defineActor } from 'troupe'
import { hopsMax } from '../../../transports/routing/dispatcher.ts'
import { RemoteAddress } from '../../../runtime/contracts/remote-address.ts'
import { heldMax } from '../../../transports/routing/remote-router.ts'
import { routesMax } from '../../../transports/routing/route-cache.ts'
import { settling } from '../../../runtime/cell-flags.ts'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { RuntimeMesh } from './runtime-mesh.ts'
import type { Home } from '../../../transports/link/record.ts'
import type { Link } from '../../../transports/link/link.ts'
import type { LocalRef } from '../../../runtime/messaging/ref.ts'
import type { RoutedMessage } from '../../../transports/routing/routed-message.ts'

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
    const mesh = new RuntimeMesh(2)
    const log = await mesh.root(1, 'a')
    mesh.holdAnswers()
    tellAll(mesh.ref(0, 'a'), [1, 2])
    const asked = mesh.ref(0, 'a').ask('count')
    // Another ref of the same actor is the same actor.
    tellAll(mesh.ref(0, 'a'), [3])
    expect(mesh.endpoint(0).roads.held).toBe(4)
    mesh.giveAnswers()
    expect(await asked).toBe(2)
    expect(log).toEqual([1, 2, 3])
    expect(mesh.questions).toEqual(['a'])
    expect(mesh.endpoint(0).roads.held).toBe(0)
  })

  test('queues a marker from another node and answers it at the node boundary', async () => {
    const mesh = new RuntimeMesh(2)
    await mesh.root(1, 'a')
    const { roads } = mesh.endpoint(0)
    const answers: unknown[] = []
    // Omitted members are unused.
    const answering = { thread: -2, flushed: (id: number, { thread }: Home) => answers.push([id, thread]) }
    roads.links.set(answering as unknown as Link)
    mesh.holdAnswers()
    roads.route({ type: 'flush', to: new RemoteAddress('a'), id: 7, replyTo: -2 })
    expect(answers).toEqual([])
    mesh.giveAnswers()
    await mesh.settle()
    expect(answers).toEqual([[7, 0]])
  })

  test('a marker waits behind a message whose second lookup may activate the target', async () => {
    let looks = 0
    class Late extends RuntimeMesh {
      override homeFor(thread: number, path: string): Home | undefined {
        if (looks++ > 0) return super.homeFor(thread, path)
        this.holdAnswers()
        return undefined
      }
    }
    const mesh = new Late(2)
    const log = await mesh.root(1, 'a')
    const { roads } = mesh.endpoint(0)
    const answers: unknown[] = []
    const other = { thread: -2, flushed: (_id: number, home: Home | null) => answers.push(home?.thread) }
    roads.links.set(other as unknown as Link)
    mesh.holdAnswers()
    roads.route({ type: 'stop', to: new RemoteAddress('a'), hops: 0 })
    mesh.ref(0, 'a').tell('note', 1)
    roads.route({ type: 'flush', to: new RemoteAddress('a'), id: 7, replyTo: -2 })
    mesh.giveAnswers()
    expect([log, answers]).toEqual([[], []])
    mesh.giveAnswers()
    await mesh.settle()
    expect([log, answers]).toEqual([[1], [0]])
  })

  test('returns a marker instead of passing it to a thread when the route is being removed', async () => {
    const mesh = new RuntimeMesh(2)
    const { roads } = mesh.endpoint(0)
    const sent: unknown[] = []
    const isClosed = false
    const other = {
      thread: -2,
      isClosed,
      flush: (_to: RemoteAddress, id: number) => sent.push(id),
    }
    roads.links.set(other as unknown as Link)
    roads.local.moveStarted({ top: 'a', thread: 0, epoch: 0 })
    const there = { top: 'a', thread: -2, epoch: 0 }
    roads.endedAt(there)
    roads.local.movedOut(there)
    await mesh.root(1, 'a')
    // That node's marker is also waiting for the lookup.
    roads.route({ type: 'flush', to: new RemoteAddress('a'), id: 7, replyTo: -2 })
    await mesh.settle()
    expect(sent).toEqual([1])
    await mesh.clock.advance(1_000)
    expect(sent).toEqual([1, 7, 1])
  })

  test('limits queued messages', async () => {
    const mesh = new RuntimeMesh(2)
    const log = await mesh.root(1, 'a')
    mesh.holdAnswers()
    const ref = mesh.ref(0, 'a')
    tellAll(ref, upTo(heldMax + 2))
    expect(mesh.endpoint(0).runtime.host.deadLetters.counts()).toEqual({ 'wire-full': 2 })
    mesh.giveAnswers()
    await mesh.settle()
    expect(log).toEqual(upTo(heldMax))
  })

  test('applies the limit across all paths', async () => {
    const mesh = new RuntimeMesh(2)
    mesh.holdAnswers()
    for (const index of upTo(10)) tellAll(mesh.ref(0, `a${index}`), upTo(heldMax / 10 + 1))
    expect(mesh.endpoint(0).roads.held).toBe(heldMax)
    expect(mesh.endpoint(0).runtime.host.deadLetters.counts()).toEqual({ 'wire-full': 10 })
  })

  test('queued asks and offers time out', async () => {
    const mesh = new RuntimeMesh(2)
    const log = await mesh.root(1, 'a')
    mesh.holdAnswers()
    const ref = mesh.ref(0, 'a')
    const asked = codeOf(ref.ask('count', null, { timeoutMs: 50 }))
    const offered = codeOf(ref.offer('note', 1, { timeoutMs: 50 }))
    await mesh.clock.advance(5_000)
    expect([await asked, await offered]).toEqual(['ask-expired', 'offer-expired'])
    mesh.giveAnswers()
    await mesh.clock.advance(5_000)
    expect(log).toEqual([])
    expect(mesh.endpoint(0).replies.count).toBe(0)
  })
})

describe('when the target does not exist', () => {
  const unknown = expect.objectContaining({ code: 'actor-unknown' })

  test('a tell is a dead letter where it was sent, an ask and an offer end at once', async () => {
    const mesh = new RuntimeMesh(2)
    const ref = mesh.ref(0, 'nobody')
    ref.tell('note', 1)
    ref.stop()
    ref.kill()
    await expect(ref.ask('count')).rejects.toEqual(unknown)
    await expect(ref.offer('note')).rejects.toEqual(unknown)
    expect(mesh.dead(0).map(({ reason }) => reason)).toEqual(['actor-unknown', 'actor-unknown'])
  })

  test('a path under a remote root becomes a dead letter at its home', async () => {
    const mesh = new RuntimeMesh(2)
    await mesh.root(1, 'a')
    const ref = mesh.ref(0, 'a/nobody')
    ref.tell('note', 1)
    await expect(ref.ask('count')).rejects.toEqual(unknown)
    await expect(ref.offer('note')).rejects.toEqual(unknown)
    expect(mesh.dead(0)).toEqual([])
    expect(mesh.dead(1)).toHaveLength(2)
  })

  test('a path under a local root needs no lookup', async () => {
    const mesh = new RuntimeMesh(2)
    await mesh.root(0, 'a')
    mesh.ref(0, 'a/nobody').tell('note', 1)
    await mesh.settle()
    expect(mesh.dead(0)).toHaveLength(1)
  })

  test('a root spawned later receives subsequent messages', async () => {
    const mesh = new RuntimeMesh(2)
    const ref = mesh.ref(0, 'a')
    ref.tell('note', 'early')
    await mesh.settle()
    const log = await mesh.root(1, 'a')
    ref.tell('note', 'late')
    await mesh.settle()
    expect(log).toEqual(['late'])
  })
})

describe('a root that has moved', () => {
  async function moved(options: ConstructorParameters<typeof RuntimeMesh>[1] = {}): Promise<{
    yard: RuntimeMesh
    log: unknown[]
    ref: LocalRef
  }> {
    const mesh = new RuntimeMesh(3, options)
    const log = await mesh.root(1, 'a')
    const ref = mesh.ref(0, 'a')
    tellAll(ref, ['before'])
    await mesh.clock.advance(1_000)
    mesh.leave(1, 'a')
    return { yard: mesh, log, ref }
  }

  async function come(mesh: RuntimeMesh, log: unknown[], to = 2, from = 1): Promise<void> {
    const home = await mesh.come(to, 'a', log)
    mesh.endpoint(from).roads.local.movedOut(home)
  }

  test('has its messages queued in order during the move', async () => {
    const { yard: mesh, log, ref } = await moved()
    tellAll(ref, [1, 2])
    await mesh.settle()
    tellAll(ref, [3])
    tellAll(mesh.ref(1, 'a'), ['there'])
    await mesh.settle()
    expect([log, mesh.endpoint(1).roads.held]).toEqual([['before'], 4])
    await come(mesh, log)
    await mesh.settle()
    expect(log.filter((entry) => typeof entry === 'number')).toEqual([1, 2, 3])
    expect(log).toHaveLength(5)
  })

  test('has retransmitted markers deduplicated', async () => {
    const { yard: mesh, log, ref } = await moved()
    tellAll(ref, [1])
    mesh.endpoint(0).roads.moved({ top: 'a', thread: 2, epoch: 2 })
    await mesh.clock.advance(20_000)
    expect([mesh.endpoint(0).roads.flushing, mesh.endpoint(1).roads.held]).toEqual([1, 2])
    await come(mesh, log)
    await mesh.settle()
    expect([mesh.endpoint(0).roads.flushing, log]).toEqual([0, ['before', 1]])
  })

  test('has one marker per route queued while its home is unknown', async () => {
    const { yard: mesh, log, ref } = await moved()
    tellAll(ref, [1])
    mesh.endpoint(1).roads.local.moveAborted('a', 0)
    mesh.endpoint(1).roads.local.stopped('a')
    mesh.holdAnswers()
    mesh.endpoint(0).roads.moved({ top: 'a', thread: 2, epoch: 2 })
    await mesh.clock.advance(20_000)
    expect([mesh.endpoint(0).roads.flushing, mesh.endpoint(1).roads.held]).toEqual([1, 2])
    await mesh.come(2, 'a', log)
    mesh.giveAnswers()
    await mesh.settle()
    expect([mesh.endpoint(0).roads.flushing, log]).toEqual([0, ['before', 1]])
  })

  test('gets a new route only after bypassing messages have arrived', async () => {
    const { yard: mesh } = await moved()
    mesh.homes.clear()
    const { roads } = mesh.endpoint(0)
    const road = roads.map.get('a')!
    roads.flushes.begin(road, road.link!)
    const past = roads.links.get(2)!
    road.count({ type: 'message' } as unknown as RoutedMessage, past)
    roads.flushed(road.flushId!, undefined)
    expect([roads.flushing, road.link, road.isOver]).toEqual([1, past, false])
    await mesh.settle()
    expect([roads.flushing, road.isOver]).toEqual([0, true])
  })

  test('is reached directly once the sender knows its home', async () => {
    const { yard: mesh, log, ref } = await moved()
    await come(mesh, log)
    tellAll(ref, [1])
    await mesh.settle()
    const forwarded = mesh.endpoint(1).roads.links.get(2)!
    expect(forwarded.messagesSent).toBe(1)
    tellAll(ref, [2, 3])
    await mesh.settle()
    expect(forwarded.messagesSent).toBe(1)
    expect(mesh.endpoint(0).roads.links.get(2)!.messagesSent).toBe(2)
    expect(log).toEqual(['before', 1, 2, 3])
    // Only the initial lookup was made.
    expect(mesh.questions).toEqual(['a'])
  })

  test('receives its queued messages if the move is aborted', async () => {
    const { yard: mesh, log, ref } = await moved()
    tellAll(ref, [1, 2])
    await mesh.settle()
    const cell = await mesh.root(1, 'a', log)
    mesh.endpoint(1).roads.local.moveAborted('a', 1)
    tellAll(ref, [3])
    await mesh.settle()
    expect(cell).toEqual(['before', 1, 2, 3])
  })

  test('still accepts asks and offers', async () => {
    const { yard: mesh, log, ref } = await moved()
    const asked = ref.ask('count')
    const offered = ref.offer('note', 'offered')
    await mesh.settle()
    await come(mesh, log)
    expect(await asked).toBe(1)
    await offered
    expect(log).toEqual(['before', 'offered'])
    for (const endpoint of mesh.endpoints) expect(endpoint.replies.count).toBe(0)
  })

  test('keeps its latest home despite stale hints', async () => {
    const { yard: mesh, log, ref } = await moved()
    await come(mesh, log)
    tellAll(ref, [1])
    await mesh.settle()
    const old: Home = { top: 'a', thread: 1, epoch: 1 }
    mesh.endpoint(0).roads.moved(old)
    mesh.endpoint(0).roads.moved({ top: 'never heard of', thread: 1, epoch: 7 })
    tellAll(ref, [2])
    await mesh.settle()
    expect(log).toEqual(['before', 1, 2])
    expect(mesh.endpoint(1).roads.links.get(2)!.messagesSent).toBe(1)
  })

  test('keeps per-sender order for any frame delay', async () => {
    for (const seed of upTo(40)) {
      const random = seededRandom(seed)
      const { yard: mesh, log } = await moved({ delayMs: () => random.integer(20) })
      const senders = [0, 1, 2].map((thread) => ({ thread, ref: mesh.ref(thread, 'a'), sent: 0 }))
      const send = async (): Promise<void> => {
        for (const sender of senders)
          for (const _ of upTo(random.integer(4)))
            sender.ref.tell('note', { from: sender.thread, number: sender.sent++ })
        await mesh.clock.advance(random.integer(15))
      }
      let at = 1
      for (const move of upTo(6)) {
        await send()
        const to = (at + 1 + random.integer(2)) % 3
        if (move > 0) await mesh.clock.advance(200)
        if (move > 0) mesh.leave(at, 'a')
        await send()
        await come(mesh, log, to, at)
        at = to
        await send()
      }
      await mesh.clock.advance(1_000)
      for (const { thread, sent } of senders) {
        const got = log.filter((entry) => Object(entry).from === thread).map((entry) => Object(entry).number)
        expect([seed, thread, got]).toEqual([seed, thread, upTo(sent)])
      }
    }
  })
})

test('messages returned by an old home precede newer ones', async () => {
  const mesh = new RuntimeMesh(2, { delayMs: () => 10 })
  const log = await mesh.root(1, 'a')
  const ref = mesh.ref(0, 'a')
  tellAll(ref, [0])
  await mesh.clock.advance(100)
  mesh.leave(1, 'a')
  mesh.homes.set('a', { top: 'a', thread: 0, epoch: 2 })
  mesh.endpoint(1).roads.local.movedOut(mesh.homes.get('a')!)
  // Send the third after the first has returned but before the second.
  for (const [payload, thenMs] of [
    [1, 15],
    [2, 7],
    [3, 15],
  ] as const) {
    tellAll(ref, [payload])
    await mesh.clock.advance(thenMs)
  }
  expect(mesh.endpoint(0).roads.held).toBe(3)
  await mesh.root(0, 'a', log)
  await mesh.clock.advance(100)
  expect(log).toEqual([0, 1, 2, 3])
})

test('a marker stays behind a message to a child that had a separate lookup', async () => {
  const mesh = new RuntimeMesh(2)
  const log: unknown[] = []
  const child = defineActor('child', { on: { note: (_self, payload: number) => void log.push(payload) } })
  const parent = defineActor('parent', { started: (self) => void self.spawn(child, 'child'), on: {} })
  await mesh.root(1, 'a')
  tellAll(mesh.ref(0, 'a'), [0])
  await mesh.settle()
  mesh.ref(1, 'a').stop()
  await mesh.settle()
  mesh.endpoint(1).roads.local.stopped('a')
  mesh.holdAnswers()
  tellAll(mesh.ref(0, 'a/child'), [1])
  await mesh.settle()
  await mesh.spawn(0, 'a', parent)
  expect(mesh.endpoint(0).roads.local.movedIn(mesh.homes.get('a')!)).toBe(true)
  for (const path of ['a', 'a/child']) mesh.endpoint(0).runtime.cellAt(path)!.flags |= settling
  tellAll(mesh.ref(0, 'a/child'), [2])
  await mesh.settle()
  expect([log, mesh.questions.slice(-2)]).toEqual([[], ['a/child', 'a']])
  mesh.giveAnswers()
  await mesh.settle()
  expect(log).toEqual([1, 2])
})

test('removes the route to a root that stopped before its move was confirmed', async () => {
  const mesh = new RuntimeMesh(2)
  const log = await mesh.root(0, 'a')
  mesh.leave(0, 'a')
  tellAll(mesh.ref(0, 'a'), [1])
  const { roads } = mesh.endpoint(0)
  const home = await mesh.come(1, 'a', log)
  roads.endedAt(home)
  roads.local.movedOut(home)
  await mesh.settle()
  expect([log, roads.map.get('a')]).toEqual([[1], undefined])
})

test('removes the route to a root that stopped after an unobserved move', async () => {
  const mesh = new RuntimeMesh(3)
  const log = await mesh.root(1, 'a')
  tellAll(mesh.ref(0, 'a'), [1])
  await mesh.settle()
  const { roads } = mesh.endpoint(0)
  roads.endedAt({ top: 'a', thread: 2, epoch: mesh.homes.get('a')!.epoch + 1 })
  await mesh.settle()
  expect([log, roads.map.get('a')]).toEqual([[1], undefined])
})

describe('a message in a forwarding loop', () => {
  class Carousel extends RuntimeMesh {
    /** Each runtime resolves the root to the other. */
    override homeFor(thread: number, path: string): Home | undefined {
      return path === 'lost' ? { top: path, thread: 1 - thread, epoch: 1 } : super.homeFor(thread, path)
    }
  }

  test(`is dropped after ${hopsMax} hops`, async () => {
    const mesh = new Carousel(2)
    const ref = mesh.ref(0, 'lost')
    ref.tell('note', 1)
    ref.stop()
    ref.kill()
    const unknown = expect.objectContaining({ code: 'actor-unknown' })
    await expect(ref.ask('count')).rejects.toEqual(unknown)
    await expect(ref.offer('note')).rejects.toEqual(unknown)
    await mesh.settle()
    expect([...mesh.dead(0), ...mesh.dead(1)].map(({ name }) => name).toSorted()).toEqual(['count', 'note'])
    const sent = mesh.endpoints.map(({ roads }) => roads.links.values().next().value!.messagesSent)
    expect(sent[0]! + sent[1]!).toBe(3 * (hopsMax + 1))
  })
})

describe('when a wire is lost', () => {
  test('reroutes unsent messages in order, before newer ones', async () => {
    const mesh = new RuntimeMesh(3, { recordsMax: 64 })
    const log = await mesh.root(1, 'a')
    const ref = mesh.ref(0, 'a')
    tellAll(ref, [-1])
    await mesh.settle()
    await mesh.root(2, 'a', log)
    // The first frame is lost in flight; the others are still queued.
    tellAll(ref, upTo(500))
    mesh.wire(1, 0).cut()
    tellAll(ref, [500])
    await mesh.settle()
    tellAll(ref, [501])
    await mesh.settle()
    expect(log).toEqual([-1, ...upTo(502).slice(64)])
    expect(mesh.endpoint(0).lostRecords).toBe(64)
  })

  test('keeps the order of messages around an unsent flush', async () => {
    const mesh = new RuntimeMesh(3, { recordsMax: 64 })
    const log = await mesh.root(1, 'a')
    const ref = mesh.ref(0, 'a')
    tellAll(ref, [-1])
    await mesh.settle()
    mesh.leave(1, 'a')
    const home = await mesh.come(2, 'a', log)
    tellAll(ref, upTo(200))
    // The home update overtakes the messages, so new ones wait for a flush that is also queued.
    mesh.endpoint(0).roads.moved(home)
    tellAll(ref, [200, 201])
    expect(mesh.endpoint(0).roads.held).toBe(2)
    mesh.wire(1, 0).cut()
    await mesh.settle()
    expect(log).toEqual([-1, ...upTo(202).slice(64)])
  })

  test('reroutes an unsent ask, which gets one reply', async () => {
    const mesh = new RuntimeMesh(3, { recordsMax: 64 })
    const log = await mesh.root(1, 'a')
    const ref = mesh.ref(0, 'a')
    tellAll(ref, [-1])
    await mesh.settle()
    tellAll(ref, upTo(200))
    const asked = ref.ask('count')
    const offered = ref.offer('note', 'offered')
    await mesh.root(2, 'a', log)
    mesh.wire(1, 0).cut()
    expect(await asked).toBeGreaterThan(100)
    await offered
    expect(mesh.endpoint(0).replies.count).toBe(0)
    expect(log.at(-1)).toBe('offered')
  })

  test('queues messages until the new home is reachable', async () => {
    const mesh = new RuntimeMesh(2)
    await mesh.root(1, 'a')
    const ref = mesh.ref(0, 'a')
    tellAll(ref, [0])
    await mesh.settle()
    mesh.homes.set('a', { top: 'a', thread: 7, epoch: 2 })
    mesh.wire(1, 0).cut()
    await mesh.settle()
    tellAll(ref, [1, 2])
    await mesh.settle()
    expect(mesh.endpoint(0).roads.held).toBe(2)
    expect(mesh.dead(0)).toEqual([])
  })

  test('messages for a root that does not come back are dead letters', async () => {
    const mesh = new RuntimeMesh(2)
    await mesh.root(1, 'a')
    const ref = mesh.ref(0, 'a')
    tellAll(ref, [0])
    await mesh.settle()
    mesh.holdAnswers()
    mesh.wire(1, 0).cut()
    await mesh.settle()
    tellAll(ref, [1])
    mesh.homes.delete('a')
    mesh.giveAnswers()
    await mesh.settle()
    expect(mesh.dead(0)).toEqual([{ reason: 'actor-unknown', name: 'note' }])
  })
})

test(`evicts the oldest of more than ${routesMax} routes without losing or reordering messages`, async () => {
  const mesh = new RuntimeMesh(2)
  const log = await mesh.root(1, 'top')
  const oldest = mesh.ref(0, 'top')
  oldest.tell('note', 0)
  for (const index of upTo(routesMax - 1)) {
    const top = `root ${index}`
    mesh.homes.set(top, { top, thread: 1, epoch: 1 })
    mesh.ref(0, top).stop()
    if (index % 10_000 === 0) await mesh.settle()
  }
  await mesh.settle()
  expect([...mesh.endpoint(0).roads.all()]).toHaveLength(routesMax)
  mesh.homes.set('new', { top: 'new', thread: 1, epoch: 1 })
  oldest.tell('note', 1)
  mesh.ref(0, 'new').stop()
  oldest.tell('note', 2)
  await mesh.settle()
  expect([...mesh.endpoint(0).roads.all()]).toHaveLength(routesMax)
  oldest.tell('note', 3)
  await mesh.settle()
  expect(log).toEqual([0, 1, 2, 3])
  expect(mesh.questions.filter((path) => path === 'top')).toHaveLength(2)
})
