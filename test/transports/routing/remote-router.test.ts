// Tests remote delivery and per-sender ordering across moves and link failures.
import { describe, expect, test } from 'vitest'
import { defineActor } from 'troupe'
import {
  heldMax,
  homesTriedMax,
  routeRetryMsMax,
  routesMax,
} from '../../../transports/routing/remote-router.ts'
import { SenderFence } from '../../../transports/routing/sender-fence.ts'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { RuntimeMesh } from './runtime-mesh.ts'
import type { Home } from '../../../transports/link/record.ts'
import type { LocalRef } from '../../../runtime/messaging/ref.ts'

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
    expect(mesh.endpoint(0).router.held).toBe(4)
    mesh.giveAnswers()
    expect(await asked).toBe(2)
    expect(log).toEqual([1, 2, 3])
    expect(mesh.questions).toEqual(['a'])
    expect(mesh.endpoint(0).router.held).toBe(0)
  })

  test('a negative answer fails only the messages that preceded the lookup', async () => {
    class Late extends RuntimeMesh {
      looks = 0
      override homeFor(thread: number, path: string): Home | undefined {
        return this.looks++ === 0 ? undefined : super.homeFor(thread, path)
      }
    }
    const mesh = new Late(2)
    mesh.holdAnswers()
    tellAll(mesh.ref(0, 'a'), ['early'])
    const log = await mesh.root(1, 'a')
    tellAll(mesh.ref(0, 'a'), ['late'])
    mesh.giveAnswers()
    await mesh.settle()
    expect([log, mesh.dead(0)]).toEqual([['late'], [{ reason: 'actor-unknown', name: 'note' }]])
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
    expect(mesh.endpoint(0).router.held).toBe(heldMax)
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

  async function come(mesh: RuntimeMesh, log: unknown[], to = 2): Promise<void> {
    await mesh.come(to, 'a', log)
    mesh.giveAnswers()
    await mesh.clock.advance(routeRetryMsMax)
  }

  test('has its messages returned to their origin, which resends them in order', async () => {
    const { yard: mesh, log, ref } = await moved()
    mesh.holdAnswers()
    tellAll(ref, [1, 2])
    await mesh.settle()
    tellAll(ref, [3])
    expect(mesh.endpoints.map(({ router }) => router.held)).toEqual([3, 0, 0])
    await come(mesh, log)
    expect(log).toEqual(['before', 1, 2, 3])
    expect(mesh.endpoint(1).router.links.get(2)!.messagesSent).toBe(0)
    expect(mesh.endpoint(1).router.links.get(0)!.rejected.size).toBe(0)
  })

  test('keeps returning messages until the fence, although the move was aborted', async () => {
    const { yard: mesh, log, ref } = await moved({ delayMs: () => 10 })
    tellAll(ref, [1])
    await mesh.clock.advance(15)
    await mesh.root(1, 'a', log)
    tellAll(ref, [2])
    await mesh.clock.advance(200)
    expect(log).toEqual(['before', 1, 2])
  })

  test('still accepts asks, offers, stops and kills', async () => {
    for (const end of ['stop', 'kill'] as const) {
      const { yard: mesh, log, ref } = await moved()
      const asked = ref.ask('count')
      const offered = ref.offer('note', 'offered')
      await mesh.settle()
      await come(mesh, log)
      expect(await asked).toBe(1)
      await offered
      expect(log).toEqual(['before', 'offered'])
      for (const endpoint of mesh.endpoints) expect(endpoint.replies.count).toBe(0)
      mesh.leave(2, 'a')
      await mesh.come(1, 'a', log)
      const cell = mesh.endpoint(1).runtime.cellAt('a')!
      const self = cell.self
      ref[end]()
      await mesh.settle()
      expect(cell.self).not.toBe(self)
    }
  })

  test('an ask that expires while it is returned becomes a dead letter', async () => {
    const { yard: mesh, log, ref } = await moved({ delayMs: () => 10 })
    await mesh.come(2, 'a', log)
    const asked = codeOf(ref.ask('count', null, { timeoutMs: 15 }))
    await mesh.clock.advance(200)
    expect([await asked, mesh.dead(0)]).toEqual([
      'ask-expired',
      [{ reason: 'message-unwanted', name: 'count' }],
    ])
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
        if (move > 0) mesh.leave(at, 'a')
        await send()
        await mesh.come(to, 'a', log)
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

test('local sends wait behind the messages that the previous home returns', async () => {
  const mesh = new RuntimeMesh(2, { delayMs: () => 10 })
  const log: unknown[] = []
  const child = defineActor('child', { on: { note: (_self, payload: number) => void log.push(payload) } })
  const parent = defineActor('parent', { started: (self) => void self.spawn(child, 'child'), on: {} })
  await mesh.spawn(1, 'a', parent)
  tellAll(mesh.ref(0, 'a/child'), [0])
  await mesh.clock.advance(100)
  mesh.ref(1, 'a').stop()
  await mesh.settle()
  mesh.endpoint(1).router.local.delete('a')
  tellAll(mesh.ref(0, 'a/child'), [1])
  await mesh.spawn(0, 'a', parent)
  tellAll(mesh.ref(0, 'a/child'), [2])
  await mesh.settle()
  expect(log).toEqual([0])
  await mesh.clock.advance(100)
  expect([log, mesh.endpoint(0).router.routes.size]).toEqual([[0, 1, 2], 0])
  expect(mesh.ref(0, 'a/child').cell).toBeDefined()
})

test('a sender fence is clear only when the messages of that sender are accepted', async () => {
  const mesh = new RuntimeMesh(3, { delayMs: () => 10 })
  const log = await mesh.root(1, 'a')
  const target = mesh.ref(0, 'a')
  const sender = await mesh.spawn(
    0,
    's',
    defineActor('s', { on: { send: (_self, n) => target.tell('note', n) } }),
  )
  sender.tell('send', 1)
  await mesh.settle()
  mesh.leave(1, 'a')
  await mesh.come(2, 'a', log)
  const { router } = mesh.endpoint(0)
  expect(new SenderFence(router, (path) => path === 'other').isClear).toBe(true)
  const fence = new SenderFence(router, (path) => path === 's')
  const states: unknown[] = []
  for (const _ of upTo(2)) {
    void fence.drain()
    await mesh.clock.advance(25)
    states.push(fence.isClear)
  }
  expect([states, log]).toEqual([[false, true], [1]])
})

describe('while directories disagree', () => {
  class Stale extends RuntimeMesh {
    epoch = 1
    step = 0
    override homeFor(thread: number, path: string): Home | undefined {
      return super.homeFor(thread, path) ?? { top: path, thread: 1, epoch: (this.epoch += this.step) }
    }
  }

  test('retries with a growing delay and loses nothing', async () => {
    const mesh = new Stale(3)
    tellAll(mesh.ref(0, 'a'), [1, 2])
    await mesh.clock.advance(10_000)
    expect(mesh.questions.length).toBeLessThan(10_000 / routeRetryMsMax + 12)
    const log = await mesh.root(2, 'a')
    await mesh.clock.advance(routeRetryMsMax)
    expect([log, mesh.dead(0)]).toEqual([[1, 2], []])
  })

  test(`gives up after ${homesTriedMax} different homes`, async () => {
    const mesh = new Stale(2)
    mesh.step = 1
    tellAll(mesh.ref(0, 'a'), [1])
    await mesh.clock.advance(10_000)
    expect(mesh.dead(0)).toEqual([{ reason: 'actor-unknown', name: 'note' }])
    expect([mesh.questions.length, mesh.endpoint(0).router.routes.size]).toEqual([homesTriedMax + 1, 0])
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

  test('keeps the order of messages around an unsent fence', async () => {
    const mesh = new RuntimeMesh(3, { recordsMax: 64 })
    const log = await mesh.root(1, 'a')
    const ref = mesh.ref(0, 'a')
    tellAll(ref, [-1])
    await mesh.settle()
    mesh.leave(1, 'a')
    await mesh.come(2, 'a', log)
    tellAll(ref, upTo(200))
    mesh.endpoint(0).router.invalidate('a')
    tellAll(ref, [200, 201])
    expect(mesh.endpoint(0).router.held).toBe(2)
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
    expect(mesh.endpoint(0).router.held).toBe(2)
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
    mesh.ref(0, `top/${index}`).stop()
    if (index % 10_000 === 0) await mesh.settle()
  }
  await mesh.settle()
  expect(mesh.endpoint(0).router.routes.size).toBe(routesMax)
  oldest.tell('note', 1)
  mesh.ref(0, 'top/new').stop()
  oldest.tell('note', 2)
  await mesh.settle()
  mesh.ref(0, 'top/newer').stop()
  oldest.tell('note', 3)
  await mesh.settle()
  expect(mesh.endpoint(0).router.routes.size).toBe(routesMax)
  expect(log).toEqual([0, 1, 2, 3])
  expect(mesh.questions.filter((path) => path === 'top')).toHaveLength(2)
})
