// Tests that nodes leave promptly, alone or together.
import { describe, expect, test } from 'vitest'
import { counter } from '../../../../scenarios/stories/hello/counter.ts'
import { rebindMs } from '../../../../node/cluster/peers/member-links.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'

describe('a node that leaves', () => {
  /** It lingers for roots that may be on their way to it. */
  const promptMs = 250

  test.for([
    ['one that follows', ['c'], promptMs],
    ['the one that leads', ['a'], promptMs],
    ['two at once', ['b', 'c'], promptMs],
    ['all at once, though the first takes the leader along and the last the quorum', ['a', 'b', 'c'], 1_000],
  ] as const)('%s: notifies its peers and stops promptly', async ([_what, names, ms]) => {
    await using cluster = new TestCluster()
    const nodes = await cluster.startAll(['a', 'b', 'c'])
    await cluster.until(() => nodes.every(({ cluster: own }) => own.mayAct && own.facts.memberCount === 3))
    await cluster.advance(1_000)
    const beganMs = cluster.clock.now()
    await cluster.through(Promise.all(names.map((name) => cluster.node(name).node.stop())))
    expect(cluster.clock.now() - beganMs).toBeLessThan(ms)
    const left = nodes.filter(({ name }) => !(names as readonly string[]).includes(name))
    await cluster.advance(50)
    for (const { cluster: own } of left) {
      expect(own.facts.memberCount).toBe(left.length)
      expect(own.facts.ended().every(({ end }) => end === 'left')).toBe(true)
    }
  })
})

test('a stopped node closes all connections, including unflushed ones', async () => {
  await using cluster = new TestCluster({ seed: 'last words' })
  await cluster.startAll(['a', 'b', 'c'])
  const { node, cluster: own } = cluster.node('a')
  cluster.freeze('b')
  await cluster.through(node.stop())
  expect([...own.peerNetwork.peers.connections]).toEqual([])
  await cluster.advance(2 * rebindMs)
  expect([...own.peerNetwork.peers.connections]).toEqual([])
})

test('settles remote asks in time while a partitioned node stops', async () => {
  await using cluster = new TestCluster()
  const nodes = await cluster.startAll(['a', 'b', 'c'])
  await cluster.until(() => nodes.every(({ cluster: own }) => own.mayAct && own.facts.memberCount === 3))
  await cluster.through(cluster.node('a').node.spawn(counter, 'clicks'))
  await cluster.advance(100)
  const { node } = cluster.node('c')
  const ref = node.find('clicks')!
  await cluster.through(ref.ask('value'))
  cluster.cutOff(['c'])
  let endedMs = Infinity
  const beganMs = cluster.clock.now()
  const asked = ref.ask('value', undefined, { timeoutMs: 500 }).catch((fault: unknown) => {
    endedMs = cluster.clock.now() - beganMs
    return fault
  })
  await cluster.advance(400)
  const stopped = node.stop()
  expect(await cluster.through(asked)).toMatchObject({ code: 'ask-expired' })
  expect(endedMs).toBeLessThan(510)
  await cluster.through(stopped)
})
