// Tests the in-memory network's stream contract and fault injection.
import { describe, expect, test } from 'vitest'
import { SystemClock } from '../../../node/platform/system/system-clock.ts'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { ManualClock } from '../../../scenarios/testing/manual-clock.ts'
import { MemoryNetwork } from '../../../transports/memory/memory-network.ts'
import { peerStreamContract, patternOf } from '../../contracts/peer-stream-contract.ts'
import { StreamRecorder } from '../../contracts/stream-recorder.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { PeerStream } from '../../../runtime/contracts/transport.ts'
import type { MemoryNode } from '../../../transports/memory/memory-network-node.ts'
import type { PipeShape } from '../../../transports/memory/memory-stream-pipe.ts'

function networkOf(clock: Clock, shape: PipeShape = {}): MemoryNetwork {
  return new MemoryNetwork({ clock, random: seededRandom(7), shape })
}

/** A node that collects inbound streams. */
function listening(network: MemoryNetwork, peer: string): { node: MemoryNode; opened: PeerStream[] } {
  const node = network.node(peer)
  const opened: PeerStream[] = []
  void node.listen({ opened: (stream) => opened.push(stream), readdressed: () => undefined })
  return { node, opened }
}

async function connected(network: MemoryNetwork): Promise<[PeerStream, PeerStream]> {
  const accepting = Promise.withResolvers<PeerStream>()
  await network
    .node('b')
    .listen({ opened: (stream) => accepting.resolve(stream), readdressed: () => undefined })
  const near = network.node('a').dial({ addresses: ['memory/b'] }, 'main', new AbortController().signal)
  return await Promise.all([near, accepting.promise])
}

describe('with a manual clock', () => {
  peerStreamContract(async () => await connected(networkOf(new ManualClock())))
})

describe('with latency, jitter, bandwidth and small pieces', () => {
  const shape = { latencyMs: 0.2, jitterMs: 0.3, bytesPerMs: 500_000, pieceBytesMax: 50_000 }
  peerStreamContract(async () => await connected(networkOf(new SystemClock(), shape)))
})

const never = new AbortController().signal

async function pairOn(network: MemoryNetwork, clock: ManualClock): Promise<[StreamRecorder, StreamRecorder]> {
  const connecting = connected(network)
  await clock.advance(1_000)
  const [near, remote] = await connecting
  return [new StreamRecorder(near), new StreamRecorder(remote)]
}

test('bytes come after the latency, in pieces, and never overtake each other', async () => {
  const clock = new ManualClock()
  const [near, remote] = await pairOn(
    networkOf(clock, { latencyMs: 10, jitterMs: 5, pieceBytesMax: 1 }),
    clock,
  )
  const pieces: number[] = []
  const take = remote.data.bind(remote)
  remote.data = (bytes) => {
    pieces.push(bytes.byteLength)
    take(bytes)
  }
  near.stream.write(patternOf(100))
  near.stream.write(patternOf(100, 1))
  await clock.advance(9.9)
  expect(remote.byteCount).toBe(0)
  await clock.advance(5.1)
  expect(remote.bytes).toEqual(Uint8Array.from([...patternOf(100), ...patternOf(100, 1)]))
  expect(pieces).toEqual(Array(200).fill(1))
})

test('supports asymmetric latency', async () => {
  const clock = new ManualClock()
  const shapeOf = (from: string): PipeShape => ({ latencyMs: from === 'a' ? 30 : 5 })
  const network = new MemoryNetwork({ clock, random: seededRandom(7), shapeOf })
  const [near, remote] = await pairOn(network, clock)
  for (const { stream } of [near, remote]) stream.write(patternOf(1))
  await clock.advance(5)
  expect([near.byteCount, remote.byteCount]).toEqual([1, 0])
  await clock.advance(25)
  expect([near.byteCount, remote.byteCount]).toEqual([1, 1])
})

test('bandwidth holds bytes back, and they count as queued', async () => {
  const clock = new ManualClock()
  const [near, remote] = await pairOn(networkOf(clock, { bytesPerMs: 1_000 }), clock)
  for (let count = 0; count < 10; count++) near.stream.write(patternOf(1_000))
  await clock.advance(5)
  expect(remote.byteCount).toBe(5_000)
  expect(near.stream.queuedBytes).toBeGreaterThanOrEqual(4_000)
  await clock.advance(5)
  expect([remote.byteCount, near.stream.queuedBytes]).toEqual([10_000, 0])
})

test('breaks a stream at the given offset and notifies both ends', async () => {
  const clock = new ManualClock()
  const network = networkOf(clock)
  const [near, remote] = await pairOn(network, clock)
  network.streams('a', 'b')[0]!.breakAfter('a', 57)
  near.stream.write(patternOf(100))
  await clock.settle()
  expect(remote.bytes).toEqual(patternOf(57))
  expect(await near.closing).toMatchObject({ code: 'stream-broken' })
  expect(await remote.closing).toMatchObject({ code: 'stream-broken' })
  expect(network.streams()).toEqual([])
})

test('a drop partition holds data and dials until it heals, and can be one-way', async () => {
  const clock = new ManualClock()
  const network = networkOf(clock)
  const [near, remote] = await pairOn(network, clock)
  const heal = network.partition({ from: ['a'], to: ['b'], isOneWay: true, flavour: 'drop' })
  near.stream.write(patternOf(10))
  remote.stream.write(patternOf(20))
  await clock.advance(60_000)
  expect([remote.byteCount, near.byteCount]).toEqual([0, 20])
  heal()
  await clock.settle()
  expect(remote.byteCount).toBe(10)
  expect(clock.pendingAlarms).toBe(0)
})

test('a partition that resets breaks streams, and dials fail at once', async () => {
  const clock = new ManualClock()
  const network = networkOf(clock)
  const [near] = await pairOn(network, clock)
  const heal = network.partition({ from: ['a'], to: ['b'], flavour: 'reset' })
  expect(await near.closing).toMatchObject({ code: 'stream-broken' })
  const node = network.node('c')
  expect(network.way('c', 'b')).toBe('free')
  expect(network.way('b', 'a')).toBe('reset')
  await expect(network.node('a').dial({ addresses: ['memory/b'] }, 'main', never)).rejects.toMatchObject({
    code: 'peer-unreachable',
  })
  heal()
  expect((await node.dial({ addresses: ['memory/b'] }, 'main', never)).peer).toBe('b')
})

test('an unanswered dial fails on timeout or cancellation', async () => {
  const clock = new ManualClock()
  const network = networkOf(clock)
  const { node } = listening(network, 'a')
  listening(network, 'b')
  network.stop('b')
  const late = node.dial({ addresses: ['memory/b'] }, 'main', never)
  const controller = new AbortController()
  const early = node.dial({ addresses: ['memory/b'] }, 'main', controller.signal)
  controller.abort()
  await expect(early).rejects.toMatchObject({ code: 'peer-unreachable' })
  const failed = late.catch((error: unknown) => error)
  await clock.advance(5_000)
  expect(await failed).toMatchObject({ code: 'peer-unreachable' })
  expect(clock.pendingAlarms).toBe(0)
})

test('tries addresses in order and rejects an unexpected peer', async () => {
  const network = networkOf(new ManualClock())
  const { node } = listening(network, 'a')
  listening(network, 'b')
  const stream = await node.dial({ peer: 'b', addresses: ['memory/x', 'memory/b'] }, 'bulk', never)
  expect([stream.peer, stream.purpose, stream.address]).toEqual(['b', 'bulk', 'memory/b'])
  const mistaken = node.dial({ peer: 'c', addresses: ['memory/b'] }, 'main', never)
  await expect(mistaken).rejects.toMatchObject({ code: 'peer-refused' })
})

test('a stopped node is silent until resumed', async () => {
  const clock = new ManualClock()
  const network = networkOf(clock)
  const [near, remote] = await pairOn(network, clock)
  network.stop('b')
  near.stream.write(patternOf(10))
  remote.stream.write(patternOf(10))
  await clock.advance(10_000)
  expect([near.byteCount, remote.byteCount]).toEqual([0, 0])
  network.resume('b')
  await clock.settle()
  expect([near.byteCount, remote.byteCount]).toEqual([10, 10])
})

test('a crashed node gets no events and its peers see broken streams', async () => {
  const clock = new ManualClock()
  const network = networkOf(clock, { latencyMs: 3 })
  const [near, remote] = await pairOn(network, clock)
  network.crash('b')
  await clock.advance(2.9)
  expect(near.events).toEqual([])
  await clock.advance(0.1)
  expect(await near.closing).toMatchObject({ code: 'stream-broken' })
  expect(remote.events).toEqual([])
  expect(network.streams()).toEqual([])
})
