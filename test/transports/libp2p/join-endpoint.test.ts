// Tests the join endpoint, which allows a node without a certificate one request and response.
import { connect as connectTls } from 'node:tls'
import { expect, test } from 'vitest'
import { ManualClock } from '../../../scenarios/testing/manual-clock.ts'
import { joinClientOptions } from '../../../transports/libp2p/identity/tls-options.ts'
import { fingerprintOf } from '../../../transports/libp2p/identity/verify-peer.ts'
import { joinStreamsMax, openJoinStream } from '../../../transports/libp2p/join-endpoint.ts'
import { joinStreamBytesMax, joinStreamMsMax } from '../../../transports/libp2p/join-stream.ts'
import { patternOf } from '../../contracts/peer-stream-contract.ts'
import { StreamRecorder } from '../../contracts/stream-recorder.ts'
import { clock, clusterId, TestAuthority, LoopbackNetwork } from './loopback-network.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { JoinStream } from '../../../transports/libp2p/join-stream.ts'
import type { TestNode } from './loopback-network.ts'

function tokenOf(network: LoopbackNetwork, node: TestNode) {
  return {
    address: node.address,
    cluster: clusterId,
    fingerprint: fingerprintOf(network.authority.root),
    clock,
  }
}

test('exchanges a request and response with the same channel binding at both ends', async () => {
  await using network = new LoopbackNetwork()
  const node = await network.node({ takesGuests: true })
  const asker = await openJoinStream(tokenOf(network, node))
  const guest = (await node.next()) as JoinStream
  expect([asker.peer, guest.peer, asker.purpose, guest.purpose]).toEqual([
    node.transport.peer,
    '',
    'foyer',
    'foyer',
  ])
  expect(asker.binding).toHaveLength(32)
  expect(asker.binding).toEqual(guest.binding)
  const [near, remote] = [new StreamRecorder(asker), new StreamRecorder(guest)]
  await near.write(patternOf(20_000))
  await remote.untilBytes(20_000)
  guest.write(patternOf(60_000, 1))
  guest.close()
  expect(await Promise.all([near.closing, remote.closing])).toEqual([undefined, undefined])
  expect(near.bytes).toEqual(patternOf(60_000, 1))
})

test('each connection has a different channel binding', async () => {
  await using network = new LoopbackNetwork()
  const node = await network.node({ takesGuests: true })
  const [one, other] = [
    await openJoinStream(tokenOf(network, node)),
    await openJoinStream(tokenOf(network, node)),
  ]
  expect(one.binding).not.toEqual(other.binding)
  one.abort(new Error('done'))
  other.abort(new Error('done'))
})

test('rejects a server from another CA before sending anything', async () => {
  await using network = new LoopbackNetwork()
  const node = await network.node({ takesGuests: true })
  const fingerprint = fingerprintOf(new TestAuthority().root)
  await expect(openJoinStream({ ...tokenOf(network, node), fingerprint })).rejects.toMatchObject({
    code: 'peer-refused',
  })
  await expect(
    openJoinStream({ ...tokenOf(network, node), cluster: 'ponmlkjihgfedcba' }),
  ).rejects.toMatchObject({
    code: 'peer-refused',
  })
})

test('fails if joining is disabled, the address is relayed or the port is closed', async () => {
  await using network = new LoopbackNetwork()
  const node = await network.node()
  const token = tokenOf(network, node)
  await expect(openJoinStream(token)).rejects.toMatchObject({ code: 'peer-refused' })
  const relayed = `${node.address}/p2p-circuit/p2p/${node.transport.peer}`
  await expect(openJoinStream({ ...token, address: relayed })).rejects.toMatchObject({
    code: 'address-unusable',
  })
  await node.transport.close()
  await expect(openJoinStream(token)).rejects.toMatchObject({ code: 'peer-unreachable' })
})

test('rejects and counts an oversized request', async () => {
  await using network = new LoopbackNetwork()
  const node = await network.node({ takesGuests: true })
  const socket = connectTls({
    host: '127.0.0.1',
    port: Number(/\/tcp\/(\d+)/.exec(node.address)![1]),
    ...joinClientOptions(),
  })
  socket.on('error', () => {})
  const guest = new StreamRecorder(await node.next())
  for (let count = 0; count < 8; count++) socket.write(new Uint8Array(joinStreamBytesMax / 4))
  expect(await guest.closing).toMatchObject({ code: 'stream-broken' })
  expect(guest.byteCount).toBeLessThanOrEqual(joinStreamBytesMax)
  expect(node.transport.refusals.get('foyer-overrun')).toBe(1)
  socket.destroy()
})

test('limits concurrent join streams and frees a slot on close', async () => {
  await using network = new LoopbackNetwork()
  const node = await network.node({ takesGuests: true })
  const guests: StreamRecorder[] = []
  for (let count = 0; count < joinStreamsMax; count++) {
    await openJoinStream(tokenOf(network, node)).then((asker) => new StreamRecorder(asker))
    guests.push(new StreamRecorder(await node.next()))
  }
  const late = new StreamRecorder(await openJoinStream(tokenOf(network, node)))
  expect(await late.closing).toMatchObject({ code: 'stream-broken' })
  expect(node.transport.refusals.get('foyer-full')).toBe(1)
  guests[0]!.stream.abort(new Error('done'))
  await guests[0]!.closing
  const asker = await openJoinStream(tokenOf(network, node))
  expect((await node.next()).purpose).toBe('foyer')
  asker.abort(new Error('done'))
})

test('closes a join stream after its timeout', async () => {
  await using network = new LoopbackNetwork()
  const manual = new ManualClock()
  const alarms: Clock = {
    now: () => manual.now(),
    wall: () => clock.wall(),
    alarm: (atMs, run) => manual.alarm(atMs, run),
    soon: (run) => clock.soon(run),
    later: (run) => clock.later(run),
  }
  const node = await network.node({ takesGuests: true, clock: alarms })
  const asker = new StreamRecorder(await openJoinStream(tokenOf(network, node)))
  const guest = new StreamRecorder(await node.next())
  await manual.advance(joinStreamMsMax - 1)
  await asker.write(patternOf(1))
  await guest.untilBytes(1)
  expect(guest.isOver).toBe(false)
  await manual.advance(1)
  expect(await guest.closing).toMatchObject({ code: 'stream-broken' })
  expect(await asker.closing).toMatchObject({ code: 'stream-broken' })
})

test('a member opens its join stream through libp2p', async () => {
  await using network = new LoopbackNetwork()
  const [near, remote] = [await network.node(), await network.node()]
  const [asked, taken] = await network.pair(near, remote, 'foyer')
  expect([asked.purpose, taken.purpose, taken.peer]).toEqual(['foyer', 'foyer', near.transport.peer])
})
