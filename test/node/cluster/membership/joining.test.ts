// Tests joining through seeds that are not leaders, voters or members.
import { expect, test } from 'vitest'
import {
  leaderHintBytesMax,
  encodeLeaderHint,
  decodeLeaderHint,
} from '../../../../node/cluster/discovery/leader-hint.ts'
import { voterIdOf } from '../../../../node/cluster/consensus/voter-id.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'

test('keeps dialling seeds after reaching only a non-voter', async () => {
  await using cluster = new TestCluster()
  const [a] = await cluster.startAll(['a', 'b'])
  expect(a!.cluster.councilClient.council.voters).toHaveLength(1)
  const heal = cluster.network.partition({ from: ['c'], to: ['a'], flavour: 'reset' })
  cluster.clock.alarm(cluster.clock.now() + 2_000, heal)
  const c = await cluster.start('c')
  expect(c.cluster.facts.memberCount).toBe(3)
})

test('joins through a follower', async () => {
  await using cluster = new TestCluster()
  await cluster.startAll(['a', 'b'])
  const { cluster: own } = await cluster.start('c', { seeds: ['b'] })
  await cluster.until(() => own.mayAct)
  expect(own.facts.memberCount).toBe(3)
})

test('two new nodes that seed each other join if one also has a member as a seed', async () => {
  await using cluster = new TestCluster()
  await cluster.start('a')
  const both = [cluster.begin('b', { seeds: ['c'] }), cluster.begin('c', { seeds: ['b', 'a'] })]
  const nodes = await cluster.through(Promise.all(both))
  await cluster.until(() => nodes.every(({ cluster: own }) => own.mayAct && own.facts.memberCount === 3))
})

test('two new nodes that know only each other join once a member discovers one', async () => {
  await using cluster = new TestCluster()
  await cluster.start('a')
  cluster.kill('a')
  const both = [cluster.begin('b', { seeds: ['c'] }), cluster.begin('c', { seeds: ['b'] })]
  await cluster.advance(5_000)
  const nodes = await cluster.through(Promise.all([...both, cluster.begin('a', { seeds: ['b'] })]))
  await cluster.until(() => nodes.every(({ cluster: own }) => own.mayAct && own.facts.memberCount === 3))
})

test('a node with a new disk joins after its predecessor is removed, and replaces it as voter', async () => {
  await using cluster = new TestCluster({ journal: 'disk' })
  const [a] = await cluster.startAll(['a', 'b', 'c'])
  const { council } = a!.cluster.councilClient
  await cluster.until(() => council.voters.length === 3)
  cluster.kill('c')
  cluster.reformat('c')
  await expect(cluster.start('c')).rejects.toMatchObject({ code: 'name-taken' })
  await cluster.until(() => a!.cluster.facts.memberCount === 2)
  await cluster.start('c')
  const voterId = voterIdOf(cluster.peerOf('c'))
  await cluster.until(() => council.voters.length === 3 && council.voters.includes(voterId), 20_000)
})

const bytesOf = (value: unknown): Uint8Array => new TextEncoder().encode(JSON.stringify(value))

test('round-trips a leader hint and rejects malformed ones', () => {
  const leader = { peer: '12D3', addresses: ['memory/a'] }
  expect(decodeLeaderHint(encodeLeaderHint(leader))).toEqual(leader)
  const long = { peer: 'x', addresses: ['x'.repeat(leaderHintBytesMax)] }
  const many = { peer: 'x', addresses: Array.from({ length: 33 }, () => 'x') }
  for (const wrong of [
    null,
    [],
    { peer: 1, addresses: [] },
    { peer: 'x' },
    { ...leader, addresses: [1] },
    long,
    many,
  ])
    expect(decodeLeaderHint(bytesOf(wrong))).toBeUndefined()
  expect(decodeLeaderHint(Uint8Array.of(123))).toBeUndefined()
})
