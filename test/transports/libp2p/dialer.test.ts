// Tests dialling and listening: invalid addresses, unreachable peers, simultaneous dials and authentication.
import { createServer } from 'node:net'
import { expect, test } from 'vitest'
import { Fault } from '../../../runtime/faults/fault.ts'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { dialFailed } from '../../../transports/libp2p/dial-failure.ts'
import { openLibp2pTransport } from '../../../transports/libp2p/libp2p-transport.ts'
import { addressCharactersMax } from '../../../transports/libp2p/node-address.ts'
import { StreamRecorder } from '../../contracts/stream-recorder.ts'
import { clock, never, TestCredentials, LoopbackNetwork } from './loopback-network.ts'
import type { AddressInfo } from 'node:net'

test.each([
  'localhost',
  '/ip4/127.0.0.1',
  '/ip4/127.0.0.1/udp/4001',
  '/ip4/127.0.0.1/tcp/4001/ws',
  '/dns4/node.example/tcp/4001',
  '/ip4/300.0.0.1/tcp/4001',
  `/ip4/127.0.0.1/tcp/4001/${'x'.repeat(addressCharactersMax)}`,
])('rejects %s as a listen address', async (address) => {
  await using network = new LoopbackNetwork()
  await expect(network.node({ listen: [address] })).rejects.toMatchObject({ code: 'address-unusable' })
})

test.each([
  { relays: ['/ip4/127.0.0.1/tcp/4001'] },
  { announce: ['/p2p-circuit'] },
  {
    relays: Array.from(
      { length: 9 },
      () => '/ip4/127.0.0.1/tcp/1/p2p/12D3KooWEJctckQC9MVdoiytcVsnAJVmxhJw12CTfjAp6vUx9zuT',
    ),
  },
])('a node does not open with %j', async (options) => {
  await using network = new LoopbackNetwork()
  await expect(network.node(options)).rejects.toMatchObject({ code: 'address-unusable' })
})

test('reports a port in use with a hint', async () => {
  await using network = new LoopbackNetwork()
  const one = await network.node()
  const taken = one.address.split('/p2p/')[0]!
  const transport = await openLibp2pTransport({
    clock,
    random: seededRandom('taken'),
    credentials: new TestCredentials(network.authority),
    listen: [taken],
  })
  const fault = await transport
    .listen({ opened: () => {}, readdressed: () => {} })
    .catch((error: unknown) => error)
  await transport.close()
  expect(fault).toMatchObject({ code: 'address-unusable' })
  expect((fault as Fault).message).toContain(taken)
  expect((fault as Fault).hint).toContain('/tcp/')
})

test('a node without listen addresses can dial', async () => {
  await using network = new LoopbackNetwork()
  const [silent, other] = [await network.node({ listen: [] }), await network.node()]
  expect(silent.transport.addresses).toEqual([])
  const [, taken] = await network.pair(silent, other)
  expect(taken.peer).toBe(silent.transport.peer)
})

test('announced addresses replace listen addresses', async () => {
  await using network = new LoopbackNetwork()
  const node = await network.node({ announce: ['/dns4/node.example/tcp/4001'] })
  expect(node.transport.addresses).toEqual([`/dns4/node.example/tcp/4001/p2p/${node.transport.peer}`])
})

test('reports a closed port as peer-unreachable with connection refused', async () => {
  await using network = new LoopbackNetwork()
  const [near, gone] = [await network.node(), await network.node()]
  const { peer, addresses } = gone.transport
  const target = { peer, addresses: [...addresses] }
  await gone.transport.close()
  const refused = { code: 'peer-unreachable', details: { isRefused: true } }
  await expect(near.transport.dial(target, 'main', never())).rejects.toMatchObject(refused)
  const caller = AbortSignal.abort()
  const given = { code: 'peer-unreachable', details: { isRefused: false } }
  await expect(near.transport.dial(target, 'main', caller)).rejects.toMatchObject(given)
})

test('cancels a dial to an unresponsive port', async () => {
  await using network = new LoopbackNetwork()
  const near = await network.node()
  const silent = createServer()
  await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve))
  const caller = new AbortController()
  silent.once('connection', () => caller.abort())
  const address = `/ip4/127.0.0.1/tcp/${(silent.address() as AddressInfo).port}`
  const dial = near.transport.dial({ addresses: [address] }, 'main', caller.signal)
  await expect(dial).rejects.toMatchObject({ code: 'peer-unreachable' })
  silent.close()
})

test('addresses are tried in their order until one answers', async () => {
  await using network = new LoopbackNetwork()
  const [near, remote, gone] = [await network.node(), await network.node(), await network.node()]
  const dead = gone.address.split('/p2p/')[0]!
  await gone.transport.close()
  const target = { peer: remote.transport.peer, addresses: [dead, remote.address] }
  const stream = await near.transport.dial(target, 'main', never())
  expect([stream.peer, stream.address]).toEqual([remote.transport.peer, remote.address])
})

test('a dial without a peer id reports the peer it reached', async () => {
  await using network = new LoopbackNetwork()
  const [near, remote] = [await network.node(), await network.node()]
  const stream = await near.transport.dial(
    { addresses: [remote.address.split('/p2p/')[0]!] },
    'main',
    never(),
  )
  expect(stream.peer).toBe(remote.transport.peer)
})

test('reports an unexpected peer id as peer-refused', async () => {
  await using network = new LoopbackNetwork()
  const [near, remote, third] = [await network.node(), await network.node(), await network.node()]
  const target = { peer: third.transport.peer, addresses: [remote.address.split('/p2p/')[0]!] }
  await expect(near.transport.dial(target, 'main', never())).rejects.toMatchObject({ code: 'peer-refused' })
  const named = { peer: third.transport.peer, addresses: [remote.address] }
  await expect(near.transport.dial(named, 'main', never())).rejects.toMatchObject({
    code: 'address-unusable',
  })
})

test('a dial with no address, or of oneself, fails with a fault', async () => {
  await using network = new LoopbackNetwork()
  const node = await network.node()
  const nowhere = { peer: node.transport.peer, addresses: [] }
  await expect(node.transport.dial(nowhere, 'main', never())).rejects.toMatchObject({
    code: 'peer-unreachable',
  })
  await expect(node.dial(node)).rejects.toBeInstanceOf(Fault)
  expect(dialFailed('dial x', [{ address: 'a', error: 7 }]).message).toContain('7')
})

test('two nodes that dial each other at once have two streams, and both carry bytes', async () => {
  await using network = new LoopbackNetwork()
  const [one, other] = [await network.node(), await network.node()]
  const [fromOne, fromOther, atOther, atOne] = await Promise.all([
    one.dial(other),
    other.dial(one),
    other.next(),
    one.next(),
  ])
  for (const [from, at] of [
    [fromOne, atOther],
    [fromOther, atOne],
  ] as const) {
    const [writer, reader] = [new StreamRecorder(from), new StreamRecorder(at)]
    await writer.write(Uint8Array.of(1, 2, 3))
    await reader.untilBytes(3)
    expect([...reader.bytes]).toEqual([1, 2, 3])
  }
})

test('each stream has a connection of its own, which ends with it', async () => {
  await using network = new LoopbackNetwork()
  const [near, remote] = [await network.node(), await network.node()]
  const [main, farMain] = await network.pair(near, remote, 'main')
  const [bulk, farBulk] = await network.pair(near, remote, 'bulk')
  expect(farMain.address).not.toBe(farBulk.address)
  const ears = [main, farMain].map((stream) => new StreamRecorder(stream))
  main.abort(new Error('gone'))
  await Promise.all(ears.map(async ({ closing }) => await closing))
  const [writer, reader] = [new StreamRecorder(bulk), new StreamRecorder(farBulk)]
  await writer.write(Uint8Array.of(9))
  await reader.untilBytes(1)
  expect(farBulk.purpose).toBe('bulk')
})

test('closing a transport closes its streams gracefully on both sides', async () => {
  await using network = new LoopbackNetwork()
  const [near, remote] = [await network.node(), await network.node()]
  const ears = (await network.pair(near, remote)).map((stream) => new StreamRecorder(stream))
  ears[0]!.stream.write(new Uint8Array(100_000))
  await near.transport.close()
  expect(await Promise.all(ears.map(async ({ closing }) => await closing))).toEqual([undefined, undefined])
  expect(ears[1]!.byteCount).toBe(100_000)
})

test('a stream whose process is gone ends with a fault', async () => {
  await using network = new LoopbackNetwork()
  const [near, remote] = [await network.node(), await network.node()]
  const [stream] = await network.pair(near, remote)
  const ear = new StreamRecorder(stream)
  remote.credentials.banned.add(near.transport.peer)
  remote.credentials.change()
  expect(await ear.closing).toMatchObject({ code: 'stream-broken' })
})
