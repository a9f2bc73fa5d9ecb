// The reasons for holding an entity are independent of each other.
import { expect, test } from 'vitest'
import { shardOf } from '../../../../runtime/cluster/placement/shard-of.ts'
import { endHold, hold } from '../../../../runtime/cell/hold.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'
import { till } from '../../cluster/shutdown/shop.ts'

test.each(['the pause', 'the search'])('an entity stays held when only %s has ended', async (first) => {
  await using cluster = new TestCluster()
  const { node } = await cluster.start('a')
  const ref = node.entity(till, 'k')
  await cluster.through(ref.ask('add'))
  const [cell, { shardPause }] = [node.runtime.cellAt(ref.path), node.coordinator.rootHost]
  hold(cell, 'missing-handler')
  const requests = [{ shard: shardOf(ref.path), withinMs: 250, awaitsTasks: true }]
  await cluster.through(shardPause.pause({ requests, groups: new Map() }))
  const replies = []
  void ref.ask('add').then((reply) => replies.push(reply))
  const ends = [() => shardPause.finish([]), () => endHold(cell, 'missing-handler')]
  for (const end of first === 'the pause' ? ends : ends.toReversed()) {
    expect(replies).toEqual([])
    await end()
    await cluster.advance(100)
  }
  expect(replies).toEqual([2])
})
