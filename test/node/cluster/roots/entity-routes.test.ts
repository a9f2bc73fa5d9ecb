// Tests that entity routes follow shard handoffs.
import { expect, test } from 'vitest'
import { defineActor } from 'troupe'
import { handoffGraceMsMax } from '../../../../node/hosting/shard-handoff/timings.ts'
import { refAt } from '../../../../runtime/messaging/ref.ts'
import { shardOf } from '../../../../runtime/cluster/placement/shard-of.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'
import type { Ref } from 'troupe'
import type { ClusterNode } from '../../../../scenarios/testing/test-cluster.ts'

const sprite = defineActor('sprite', { on: { greet: () => 'hello' } })

test('routes directly to the new owner after a handoff', async () => {
  await using cluster = new TestCluster()
  const nodes = await cluster.startAll(['a', 'b', 'c'])
  for (const { node } of nodes) node.entities(sprite, { idleMs: 100 })
  const isShared = (by: number): boolean =>
    nodes.every(({ cluster: { facts, mayAct } }) => {
      const owners = new Set(facts.shards().map(({ owner }) => owner))
      return mayAct && owners.size === by && facts.shards().every(({ from }) => from === 0)
    })
  await cluster.until(() => isShared(3))
  /** The highest ask latency from any node to any entity, in milliseconds. */
  const slowest = async (): Promise<number> => {
    const asks = nodes.flatMap(({ node }) =>
      Array.from({ length: 30 }, async (_, key) => {
        const askedMs = cluster.clock.now()
        await refAt(node.runtime.host, `sprite/${key}`).ask('greet')
        return cluster.clock.now() - askedMs
      }),
    )
    return Math.max(...(await cluster.through(Promise.all(asks))))
  }
  // The first use of a type waits for its shard group.
  await slowest()
  await cluster.advance(500)
  const roundTripMs = await slowest()
  await cluster.through(nodes[1]!.cluster.drain(nodes[1]!.cluster.member))
  await cluster.until(() => isShared(2))
  await cluster.advance(100)
  expect(await slowest()).toBe(roundTripMs)
})

/** A named sender, which only its own node may claim. */
const clerk = defineActor('clerk', {
  on: { write: (_self, { to, what }: { to: Ref<Notes>; what: string }) => to.tell('note', what) },
})

type Notes = { note(what: string): void }

test('authorizes the original senders of messages forwarded in a handoff', async () => {
  await using cluster = new TestCluster()
  const nodes = await cluster.startAll(['a', 'b', 'c'])
  const log: string[] = []
  const { promise: isDone, resolve: done } = Promise.withResolvers<void>()
  const busy = defineActor('busy', {
    on: {
      async note(_self, what: string) {
        if (what === 'first') await isDone
        log.push(what)
      },
    },
  })
  for (const { node } of nodes) node.entities(busy, {})
  const owner = (): ClusterNode | undefined => {
    const shard = nodes[0]!.cluster.facts.shards()[shardOf('busy/bee')]
    return shard?.from === 0 ? nodes.find(({ cluster: { member } }) => member === shard.owner) : undefined
  }
  await cluster.until(() => nodes.every(({ cluster: { mayAct } }) => mayAct) && owner() !== undefined)
  const former = owner()!
  const other = nodes.find((one) => one !== former)!
  const writer = await cluster.through(other.node.spawn(clerk, { name: 'writer' }))
  const bee = refAt(other.node.runtime.host, 'busy/bee')
  for (const what of ['first', 'second', 'third']) writer.tell('write', { to: bee, what })
  await cluster.advance(100)
  const drained = former.cluster.drain(former.cluster.member)
  // Wait out the passivation grace period.
  await cluster.advance(handoffGraceMsMax + 500)
  done()
  await cluster.through(drained)
  await cluster.until(() => log.length === 3)
  expect(log).toEqual(['first', 'second', 'third'])
})
