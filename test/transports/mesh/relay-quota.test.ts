// Tests a relay's rate limit and buffers, on an in-memory network with a manual clock.
import { expect, test } from 'vitest'
import { checkMeshOptions } from '../../../transports/mesh/mesh-options.ts'
import { encodeRequest } from '../../../transports/mesh/tunnels/tunnel-request.ts'
import { ManualClock } from '../../../scenarios/testing/manual-clock.ts'
import { MemoryNetwork } from '../../../transports/memory/memory-network.ts'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { StreamRecorder } from '../../contracts/stream-recorder.ts'
import { Tunnels } from '../../../transports/mesh/tunnels/tunnels.ts'
import type { NodeKind, PeerStream } from '../../../runtime/contracts/transport.ts'

const mebibyte = 1_048_576
const { signal } = new AbortController()

/** Trusted nodes `a` to `c`, untrusted ones `x` and `y`, and the relay `r` with a quota of 1 MiB/s. */
async function openNetwork() {
  const clock = new ManualClock()
  const network = new MemoryNetwork({ clock, random: seededRandom(1), shape: { latencyMs: 1 } })
  const accepted: PeerStream[] = []
  const refused: string[] = []
  const addressesOf = (peer: string): string[] => [`memory/${peer}`]
  const kinds: Record<string, NodeKind> = { x: 'local', y: 'proxy' }
  const nodes = new Map<string, Tunnels>()
  for (const peer of 'abcxyr') {
    const transport = network.node(peer, { kind: kinds[peer] ?? 'trusted' })
    const tunnels = new Tunnels({
      clock,
      transport,
      isRouting: true,
      isRelay: true,
      relayBytesPerSecond: mebibyte,
      compresses: false,
      addressesOf,
      admits: () => true,
      opened: (stream) => accepted.push(stream),
      pinned: () => undefined,
      refused: (reason) => refused.push(reason),
    })
    await transport.listen({ opened: (stream) => tunnels.accept(stream), readdressed: () => undefined })
    nodes.set(peer, tunnels)
  }
  const settled = async <T>(work: Promise<T>): Promise<T> => (await Promise.all([work, clock.advance(50)]))[0]
  const connect = async (from: string, to: string) => {
    const target = { peer: to, addresses: addressesOf(to) }
    const request = { target, purpose: 'main', via: ['r'], pinMs: 0, isCompressed: false } as const
    const near = new StreamRecorder(await settled(nodes.get(from)!.open(request, signal)))
    return { near, far: new StreamRecorder(accepted.pop()!) }
  }
  return { clock, network, nodes, refused, relay: nodes.get('r')!, settled, connect }
}

test('slows a sender down to the quota, and delivers everything before the close', async () => {
  const { clock, connect, refused, relay } = await openNetwork()
  const { near, far } = await connect('a', 'b')
  const data = Buffer.from(Uint32Array.from({ length: 1.5 * mebibyte }, (_, index) => index).buffer)
  for (let at = 0; at < 30_000; at += 100) near.stream.write(data.subarray(at, at + 100))
  near.stream.write(data.subarray(30_000))
  near.stream.close()
  await clock.advance(2_000)
  // One second's burst, and two seconds at the rate. All but one window of the rest is still at the sender.
  expect(far.byteCount / mebibyte).toBeCloseTo(3, 1)
  expect(near.stream.queuedBytes).toBeGreaterThan(1.9 * mebibyte)
  await clock.advance(2_500)
  expect([near.isOver, far.isOver, relay.relayed.connections]).toEqual([true, false, 1])
  await clock.advance(1_000)
  expect([await far.closing, data.equals(far.bytes), refused]).toEqual([undefined, true, []])
  expect(relay.relayed.connections).toBe(0)
  expect(relay.relayed.throttledBytes / mebibyte).toBeCloseTo(5, 0)
})

test.each([
  ['one trusted node share a quota', 'ab', 'ac', 3],
  ['two trusted nodes have a quota each', 'ab', 'cb', 6],
  ['untrusted nodes share a quota', 'xb', 'yc', 3],
  ['trusted nodes to untrusted ones share a quota', 'ax', 'by', 3],
  ['an untrusted node leave the quota of a trusted one', 'xb', 'ab', 6],
])('the connections from %s', async (_, one, other, mebibytes) => {
  const { clock, connect, relay } = await openNetwork()
  const pairs = [await connect(one[0]!, one[1]!), await connect(other[0]!, other[1]!)]
  for (const { near } of pairs) near.stream.write(new Uint8Array(4 * mebibyte))
  await clock.advance(2_000)
  expect(relay.relayed.bytes / mebibyte).toBeCloseTo(mebibytes, 1)
})

test('a busy connection does not hold up a quiet one, and a new one gets no new burst', async () => {
  const { clock, connect } = await openNetwork()
  const busy = await connect('a', 'b')
  busy.near.stream.write(new Uint8Array(4 * mebibyte))
  await clock.advance(500)
  const quiet = await connect('a', 'c')
  quiet.near.stream.write(new Uint8Array(100))
  await clock.advance(15)
  expect(quiet.far.byteCount).toBe(100)

  for (const { near } of [busy, quiet]) near.stream.abort(new Error('reconnect'))
  const next = await connect('a', 'b')
  next.near.stream.write(new Uint8Array(mebibyte))
  await clock.advance(100)
  expect(next.far.byteCount).toBeLessThan(mebibyte / 4)
})

test('cuts a connection that ignores the window instead of buffering it', async () => {
  const { clock, network, refused, relay, settled } = await openNetwork()
  await network.node('sink').listen({ opened: () => undefined, readdressed: () => undefined })
  const stream = await settled(network.at('memory/a')!.dial({ addresses: ['memory/r'] }, 'mesh', signal))
  const path = ['a', 'r', 'sink']
  stream.write(encodeRequest({ type: 'tunnel', path, purpose: 'main', pinMs: 0, isCompressed: false }))
  const sender = new StreamRecorder(stream)
  await clock.advance(50)
  stream.write(new Uint8Array(4 * mebibyte))
  await clock.advance(50)
  expect([sender.isOver, refused, relay.relayed.connections]).toEqual([true, ['relay-overflow'], 0])
})

test('a link probe cannot be used for bulk data', async () => {
  const { clock, nodes, refused, settled } = await openNetwork()
  const probe = new StreamRecorder(await settled(nodes.get('x')!.openEcho('r', signal)))
  probe.stream.write(new Uint8Array(1.5 * mebibyte))
  await clock.advance(50)
  expect([probe.isOver, refused]).toEqual([true, ['relay-overflow']])
})

test.each([0, 1_000, Number.NaN, Infinity, '64MB'])('refuses a quota of %s', (value) => {
  expect(() => checkMeshOptions({ relayBytesPerSecond: value as number })).toThrow(/1048576 or more/)
})
