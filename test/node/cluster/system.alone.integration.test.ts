// A cluster of real nodes on loopback: real keys, real sockets, real time; what `startNode` does with the option `cluster`.
import { expect, test } from 'vitest'
import { defineActor } from 'troupe'
import { counter } from '../../../scenarios/stories/hello/counter.ts'
import {
  addressesOf,
  clusterOf,
  found,
  nextEvent,
  SystemClusterFixture,
  until,
} from './fixtures/system-cluster.ts'

const echo = defineActor('echo', {
  state: () => ({}),
  on: { say: (_self, text: string) => text },
})

test('three nodes form a cluster, exchange messages, and recover from a full restart', async () => {
  await using room = await SystemClusterFixture.open()
  const [a, b, c] = await room.startAll(['a', 'b', 'c'])
  await a!.spawn(counter, { name: 'at-c', place: { node: 'c' } })
  await c!.spawn(echo, 'at-home')
  expect(await (await found(b!, 'at-c')).ask('value')).toBe(0)
  expect(await (await found(a!, 'at-home')).ask('say', 'hello')).toBe('hello')
  expect(await (await found(c!, 'at-c')).ask('value')).toBe(0)
  const before = [a!, b!, c!].map((node) => clusterOf(node).member)

  await room.stop(a!, b!, c!)
  // No seeds: the address books must suffice.
  const again = await Promise.all(['a', 'b', 'c'].map((name) => room.start(name)))
  await Promise.all(again.map((node) => until(node, (facts) => facts.memberCount === 3)))
  const numbers = again.map((node) => clusterOf(node).member)
  expect(Math.min(...numbers)).toBeGreaterThan(Math.max(...before))
  await again[0]!.spawn(counter, { name: 'new', place: { node: 'b' } })
  expect(await (await found(again[2]!, 'new')).ask('value')).toBe(0)
})

test('fails to start with missing keys, a wrong passphrase or a locked folder', async () => {
  await using room = await SystemClusterFixture.open()
  await expect(room.start('a')).rejects.toMatchObject({ code: 'trust-missing' })
  await room.found('a')
  await expect(room.start('a', { passphrase: 'not the one it was made with' })).rejects.toMatchObject({
    code: 'passphrase-wrong',
  })
  await room.start('a')
  await expect(room.start('a')).rejects.toMatchObject({ code: 'folder-locked' })
})

test('a node of another cluster is refused, and so is its token', async () => {
  await using room = await SystemClusterFixture.open()
  await using other = await SystemClusterFixture.open()
  const [a] = await room.startAll(['a'])
  await other.found('x')
  const x = await other.start('x', { seeds: addressesOf(a!) })
  const address = addressesOf(a!)
  const peer = address[0]!.split('/p2p/')[1]!
  await expect(clusterOf(x).peerNetwork.peers.handshake({ peer, addresses: address })).rejects.toMatchObject({
    code: 'peer-refused',
  })
  expect(clusterOf(a!).facts.memberCount).toBe(1)
})

test('a revoked node is removed, detects it, and cannot rejoin', async () => {
  await using room = await SystemClusterFixture.open()
  const [a, b, c] = await room.startAll(['a', 'b', 'c'])
  const { peer } = clusterOf(a!).facts.memberByName('c')!
  const isOut = Promise.all(
    [a!, b!].map((node) =>
      until(node, (facts) => facts.isRevoked(peer) && facts.memberByName('c') === undefined),
    ),
  )
  const isTold = nextEvent(c!, 'node-expelled')
  await room.revoke('a', peer)
  await isOut
  await isTold
  expect([clusterOf(c!).mayAct, clusterOf(c!).member]).toEqual([false, 0])
  const target = { peer: clusterOf(b!).facts.memberByName('b')!.peer, addresses: addressesOf(b!) }
  await expect(clusterOf(c!).peerNetwork.peers.handshake(target)).rejects.toMatchObject({
    code: expect.stringMatching(/^peer-/),
  })
})

test('a certificate that is revoked in the folder of one node is refused by all', async () => {
  await using room = await SystemClusterFixture.open()
  const [, b, c] = await room.startAll(['a', 'b', 'c'])
  const { serial } = (await room.leafOf('c'))!
  const isOut = nextEvent(c!, 'node-expelled')
  await room.revoke('a', serial, 'serial')
  await isOut
  const target = { peer: clusterOf(b!).facts.memberByName('b')!.peer, addresses: addressesOf(b!) }
  await expect(clusterOf(c!).peerNetwork.peers.handshake(target)).rejects.toMatchObject({
    code: 'peer-refused',
  })
})

test('renews an expiring certificate under traffic without stalling messages', async () => {
  await using room = await SystemClusterFixture.open()
  const [a] = await room.startAll(['a'])
  await room.join('b', await room.token(a!))
  await room.shortenLeaf('b', 'a', 3_000)
  const before = await room.leafEndsMs('b')
  const b = await room.start('b', { seeds: addressesOf(a!) })
  await a!.spawn(counter, 'clicks')
  const ref = await found(b, 'clicks')
  const talk = clusterOf(b).talk(clusterOf(a!).member)
  let asked = 0
  while (Date.now() < before + 500) {
    ref.tell('increment', 1)
    expect(await ref.ask('value', { deadlineMs: 2_000 })).toBe(++asked)
  }
  expect(await room.leafEndsMs('b')).toBeGreaterThan(before + 60_000)
  expect(clusterOf(b).talk(clusterOf(a!).member)).toBe(talk)
  expect([clusterOf(a!).facts.memberCount, clusterOf(b).member]).toEqual([2, 2])
})
