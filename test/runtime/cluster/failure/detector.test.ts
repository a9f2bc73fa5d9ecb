// Failure detector components: phi accrual, event loop lag, peer health, probes and message validation.
import fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { PhiAccrual, phi } from '../../../../runtime/cluster/failure/phi-accrual.ts'
import { EventLoopLag } from '../../../../runtime/cluster/failure/event-loop-lag.ts'
import { PeerHealth } from '../../../../runtime/cluster/failure/peer-health.ts'
import { Probes, pingsMax } from '../../../../runtime/cluster/failure/probes.ts'
import { readFailureMessage } from '../../../../runtime/cluster/failure/read-failure-message.ts'
import { joinGraceMs, pauseMsDefault, windowBeatsMax } from '../../../../runtime/cluster/failure/timing.ts'
import { seededRandom } from '../../../../runtime/contracts/random.ts'
import type { FailureMessage } from '../../../../runtime/cluster/failure/failure-message.ts'

test('phi is the negative log probability of a silence and increases with it', () => {
  expect(phi(500, 500, 100)).toBeCloseTo(0.301, 3)
  expect(phi(600, 500, 100)).toBeCloseTo(0.799, 2)
  expect(phi(800, 500, 100)).toBeCloseTo(2.87, 1)
  expect(phi(0, 500, 100)).toBeCloseTo(0, 5)
  expect(phi(1e9, 500, 100)).toBe(1_000)
  fc.assert(
    fc.property(fc.integer({ min: 0, max: 5_000 }), fc.nat(1_000), (at, more) => {
      expect(phi(at + more, 500, 80)).toBeGreaterThanOrEqual(phi(at, 500, 80) - 1e-9)
    }),
  )
})

test('forgets intervals outside the window and discounts bursts', () => {
  const detector = new PhiAccrual()
  expect([detector.meanMs, detector.deviationMs]).toEqual([200, 50])
  for (let count = 0; count < 500; count++) detector.record(count < 400 ? 900 : 300)
  expect(detector.meanMs).toBeCloseTo(300, 6)
  for (let count = 0; count < windowBeatsMax; count++) detector.record(0)
  expect(detector.meanMs).toBeCloseTo(100, 6)
})

test('observed jitter increases the tolerated silence', () => {
  const calm = new PhiAccrual()
  const wild = new PhiAccrual()
  for (let count = 0; count < 100; count++) {
    calm.record(200)
    wild.record(count % 2 === 0 ? 100 : 400)
  }
  expect(calm.phi(900, pauseMsDefault)).toBeGreaterThan(8)
  expect(wild.phi(900, pauseMsDefault)).toBeLessThan(8)
})

test('local stalls pause the awake clock, and the longest is reported for a second', () => {
  const lag = new EventLoopLag()
  lag.fired(110, 100)
  expect([lag.awakeMs(110), lag.longestMs(110)]).toEqual([110, 0])
  lag.fired(800, 200)
  lag.fired(1_000, 900)
  expect(lag.awakeMs(1_000)).toBe(300)
  expect(lag.longestMs(1_700)).toBe(600)
  expect(lag.longestMs(1_900)).toBe(100)
  expect(lag.longestMs(2_100)).toBe(0)
})

describe('peer health', () => {
  const beating = (): PeerHealth => {
    const peer = new PeerHealth(2, 0)
    for (let count = 1; count <= 50; count++) peer.beat(count, 0, count * 200)
    return peer
  }

  test('suspects a silent peer and clears the suspicion on contact', () => {
    const peer = beating()
    expect(peer.check(10_300)).toBe('unchanged')
    expect(peer.check(11_000)).toBe('begun')
    expect(peer.suspicion(11_000)).toMatchObject({
      says: 'suspects',
      evidence: 'silence',
      silentMs: 1_000,
      flaps: 0,
    })
    peer.heard(11_100)
    expect(peer.check(11_100)).toBe('lifted')
    expect(peer.suspicion(11_100)).toBeUndefined()
    expect(peer.check(12_300)).toBe('begun')
    expect(peer.suspicion(12_300)).toMatchObject({ flaps: 1 })
    expect(peer.suspicion(80_000)).toMatchObject({ flaps: 0 })
  })

  test('suspects at once on a refused connection, but not on a dropped one', () => {
    const peer = beating()
    peer.redialFailed('unreachable')
    peer.redialFailed('refused')
    peer.redialFailed('unreachable')
    expect(peer.check(10_050)).toBe('begun')
    expect(peer.suspicion(10_050)).toMatchObject({ evidence: 'refused', silentMs: 50, hadConnection: true })
    peer.heard(10_060)
    expect(peer.check(10_060)).toBe('lifted')
  })

  test('reports a broken link while probes succeed, and a suspicion once they fail', () => {
    const peer = beating()
    peer.check(11_000)
    peer.aliveAt(3, 11_050)
    expect(peer.suspicion(11_100)).toMatchObject({ says: 'link-broken', heardBy: [3], forMs: 0 })
    peer.aliveAt(4, 11_900)
    expect(peer.suspicion(12_000)).toMatchObject({ says: 'link-broken', heardBy: [3, 4], forMs: 900 })
    expect(peer.suspicion(13_000)).toMatchObject({ says: 'link-broken', heardBy: [4], forMs: 1_900 })
    peer.forget(4)
    expect(peer.suspicion(13_000)).toMatchObject({ says: 'suspects', heardBy: [], forMs: 2_000 })
  })

  test('gives a new peer a grace period and tolerates its reported lag', () => {
    const fresh = new PeerHealth(2, 0)
    expect(fresh.check(joinGraceMs)).toBe('unchanged')
    expect(fresh.check(joinGraceMs + 1_500)).toBe('begun')
    expect(fresh.suspicion(joinGraceMs + 1_500)).toMatchObject({ hadConnection: false })
    const busy = beating()
    busy.beat(51, 600, 10_200)
    expect(busy.check(11_200)).toBe('unchanged')
  })
})

test('probes use at most three helpers, send one ping each, and bound pending requests', () => {
  const sent: [number, FailureMessage][] = []
  const probes = new Probes(seededRandom('probes'), (to, message) => sent.push([to, message]))
  probes.ask(2, [2, 3, 4, 5, 6])
  expect(sent).toHaveLength(3)
  expect(new Set(sent.map(([to]) => to)).size).toBe(3)
  expect(sent.every(([to, { type }]) => to !== 2 && type === 'probe')).toBe(true)
  sent.length = 0
  probes.onProbe(7, { type: 'probe', subject: 2, nonce: 99 })
  const [, ping] = sent[0]!
  if (ping.type !== 'ping') expect.fail(ping.type)
  probes.onPong(3, ping.nonce)
  probes.onPong(2, ping.nonce)
  probes.onPong(2, ping.nonce)
  expect(sent.slice(1)).toEqual([[7, { type: 'alive', subject: 2, nonce: 99 }]])
  for (let count = 0; count <= pingsMax; count++)
    probes.onProbe(7, { type: 'probe', subject: 2, nonce: count })
  expect(probes.dropped).toBe(1)
})

describe('a message', () => {
  const suspicion = {
    member: 2,
    says: 'suspects',
    evidence: 'silence',
    silentMs: 900,
    phi: 9.1,
    forMs: 10,
    hadConnection: true,
    flaps: 0,
    heardBy: [3],
  }
  const beat = {
    type: 'beat',
    member: 1,
    sequence: 5,
    view: 2,
    lagMs: 0,
    isActing: true,
    heard: 4,
    heardMs: 30,
    opinions: [suspicion],
  }

  test.each([
    beat,
    { type: 'grant', sequence: 5 },
    { type: 'ping', nonce: 1 },
    { type: 'pong', nonce: 1 },
    { type: 'probe', nonce: 1, subject: 2 },
    { type: 'alive', nonce: 1, subject: 2 },
  ])('of type $type round-trips without unknown fields', (message) => {
    expect(readFailureMessage({ ...message, extra: 1 })).toEqual(message)
  })

  test.each([
    undefined,
    null,
    'beat',
    [beat],
    {},
    { type: 'toString' },
    { type: 'grant', sequence: -1 },
    { type: 'ping', nonce: 1.5 },
    { type: 'alive', nonce: 1 },
    { ...beat, lagMs: Number.NaN },
    { ...beat, heardMs: Infinity },
    { ...beat, isActing: 1 },
    { ...beat, opinions: {} },
    { ...beat, opinions: Array.from({ length: 1_001 }, () => suspicion) },
    { ...beat, opinions: [null] },
    { ...beat, opinions: [{ ...suspicion, says: 'loves' }] },
    { ...beat, opinions: [{ ...suspicion, evidence: 'hearsay' }] },
    { ...beat, opinions: [{ ...suspicion, phi: 1_001 }] },
    { ...beat, opinions: [{ ...suspicion, hadConnection: 1 }] },
    { ...beat, opinions: [{ ...suspicion, heardBy: ['3'] }] },
  ])('like %j is rejected', (value) => {
    expect(readFailureMessage(value)).toBeUndefined()
  })

  test('of any shape at all never throws', () => {
    fc.assert(fc.property(fc.anything(), (value) => void readFailureMessage(value)))
    fc.assert(fc.property(fc.anything(), (value) => void readFailureMessage({ ...beat, opinions: [value] })))
  })
})
