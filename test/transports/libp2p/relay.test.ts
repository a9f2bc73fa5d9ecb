// Tests relayed connections, relay failover and upgrades to direct connections.
import { expect, test } from 'vitest'
import { StreamRecorder } from '../../contracts/stream-recorder.ts'
import { LoopbackNetwork } from './loopback-network.ts'
import { countMessages, sendMessages } from './numbered-messages.ts'
import type { TestNode } from './loopback-network.ts'

async function behindRelays(
  network: LoopbackNetwork,
  count: number,
): Promise<{ relays: TestNode[]; local: TestNode; far: TestNode }> {
  const relays: TestNode[] = []
  for (let index = 0; index < count; index++) relays.push(await network.node({ isRelay: true }))
  const local = await network.node({ listen: [], relays: relays.map(({ address }) => address) })
  return { relays, local, far: await network.node() }
}

test('a node that listens only through a relay is reached, and reaches others', async () => {
  await using network = new LoopbackNetwork()
  const { relays, local, far } = await behindRelays(network, 1)
  expect(local.transport.addresses).toEqual([`${relays[0]!.address}/p2p-circuit/p2p/${local.transport.peer}`])
  const [dialled, taken] = await network.pair(far, local)
  expect([dialled.way, taken.way, dialled.peer, taken.peer]).toEqual([
    'relayed',
    'relayed',
    local.transport.peer,
    far.transport.peer,
  ])
  const [out, back] = await network.pair(local, far)
  expect([out.way, back.way]).toEqual(['direct', 'direct'])
})

test('relays 50,000 messages intact', async () => {
  await using network = new LoopbackNetwork()
  const { local, far } = await behindRelays(network, 1)
  const [dialled, taken] = await network.pair(far, local)
  const heard = countMessages(taken)
  await sendMessages(dialled, 50_000)
  expect(await heard.until(50_000)).toEqual({ count: 50_000, bad: 0 })
})

test('reports a lost relay and fails over to another', async () => {
  await using network = new LoopbackNetwork()
  const { relays, local, far } = await behindRelays(network, 3)
  const [first, second, third] = relays as [TestNode, TestNode, TestNode]
  const ears = (await network.pair(far, local)).map((stream) => new StreamRecorder(stream))
  expect(local.transport.addresses).toHaveLength(2)
  await first.transport.close()
  for (const { closing } of ears) expect(await closing).toMatchObject({ code: 'stream-broken' })
  const isMoved = (addresses: readonly string[]): boolean =>
    addresses.some((address) => address.includes(third.transport.peer))
  const addresses = await local.addressesUntil(isMoved)
  expect(addresses.some((address) => address.includes(first.transport.peer))).toBe(false)
  expect(addresses.some((address) => address.includes(second.transport.peer))).toBe(true)
  const [again] = await network.pair(far, local)
  expect(again.way).toBe('relayed')
})

test('replaces an unresponsive relay after it is dropped', async () => {
  await using network = new LoopbackNetwork()
  const { relays, local, far } = await behindRelays(network, 3)
  const [first, , third] = relays as [TestNode, TestNode, TestNode]
  const [stream] = await network.pair(local, first)
  const ear = new StreamRecorder(stream)
  const why = new Error('it does not answer')
  local.transport.drop(first.transport.peer, why)
  expect(await ear.closing).toMatchObject({ code: 'stream-broken' })
  const isMoved = (addresses: readonly string[]): boolean =>
    addresses.some((address) => address.includes(third.transport.peer))
  expect(isMoved(await local.addressesUntil(isMoved))).toBe(true)
  const [again] = await network.pair(far, local)
  expect(again.way).toBe('relayed')
})

test('a relay that comes back is used again', async () => {
  await using network = new LoopbackNetwork()
  const { relays, local } = await behindRelays(network, 1)
  const [relay] = relays as [TestNode]
  const listen = [relay.address.split('/p2p/')[0]!]
  await relay.transport.close()
  await local.addressesUntil((addresses) => addresses.length === 0)
  await network.node({ isRelay: true, listen, credentials: relay.credentials })
  const addresses = await local.addressesUntil((now) => now.length > 0)
  expect(addresses[0]).toContain(relay.transport.peer)
})

test('connect-back gives both nodes a direct stream', async () => {
  await using network = new LoopbackNetwork()
  const { local, far } = await behindRelays(network, 1)
  const [dialled, taken] = await network.pair(far, local)
  const signal = new AbortController().signal
  expect(await local.transport.connectBack(taken, signal)).toBe(false)
  expect(await far.transport.connectBack(dialled, signal)).toBe(true)
  const [atLocal, atFar] = await Promise.all([local.next(), far.next()])
  expect([atLocal.way, atLocal.isDialled, atFar.way, atFar.isDialled]).toEqual([
    'direct',
    true,
    'direct',
    false,
  ])
  const [writer, reader] = [new StreamRecorder(atFar), new StreamRecorder(atLocal)]
  await writer.write(Uint8Array.of(7))
  await reader.untilBytes(1)
  expect(reader.bytes).toEqual(Uint8Array.of(7))
})

test('a failed connect-back leaves the relayed stream open', async () => {
  await using network = new LoopbackNetwork()
  const { local } = await behindRelays(network, 1)
  const far = await network.node({ announce: ['/ip4/127.0.0.1/tcp/1'] })
  const [dialled, taken] = await network.pair(far, local)
  expect(await far.transport.connectBack(dialled, new AbortController().signal)).toBe(false)
  const [writer, reader] = [new StreamRecorder(dialled), new StreamRecorder(taken)]
  await writer.write(Uint8Array.of(7))
  await reader.untilBytes(1)
  expect(reader.byteCount).toBe(1)
})

test('does not relay unless configured to', async () => {
  await using network = new LoopbackNetwork()
  const plain = await network.node()
  const local = await network.node({ listen: [], relays: [plain.address] })
  expect(local.transport.addresses).toEqual([])
})

test('throttles a sender over the relay quota without losing data', async () => {
  await using network = new LoopbackNetwork()
  const relay = await network.node({ isRelay: true, relayBytesPerSecond: 4_000_000 })
  const local = await network.node({ listen: [], relays: [relay.address] })
  const far = await network.node()
  const [dialled, taken] = await network.pair(far, local)
  const [writer, reader] = [new StreamRecorder(dialled), new StreamRecorder(taken)]
  reader.keeps = false
  const startMs = performance.now()
  for (let count = 0; count < 128; count++) await writer.write(new Uint8Array(65_536))
  await reader.untilBytes(128 * 65_536)
  // A second's worth at once, and the rest at four megabytes a second.
  expect(performance.now() - startMs).toBeGreaterThan(700)
  expect(relay.transport.refusals.size).toBe(0)
  expect(relay.transport.circuitTraffic?.bytes).toBeGreaterThan(128 * 65_536)
})
