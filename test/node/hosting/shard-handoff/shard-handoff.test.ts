// Tests that a shard is released only after its entities have stopped.
import { expect, test } from 'vitest'
import { shardOf } from '../../../../runtime/cluster/placement/shard-of.ts'
import { handoffGraceMsMax } from '../../../../node/hosting/shard-handoff/timings.ts'
import { ShardHandoff } from '../../../../node/hosting/shard-handoff/shard-handoff.ts'
import { ManualClock } from '../../../../scenarios/testing/manual-clock.ts'
import type { ClusterFacts } from '../../../../runtime/cluster/state/cluster-facts.ts'
import type { Command } from '../../../../runtime/cluster/commands/command.ts'

const path = 'sprite/p'

class Table {
  readonly clock = new ManualClock()
  readonly proposed: Command[] = []
  readonly stopped: string[] = []
  awake = [path]
  maySleep = true
  from = 2
  /** The stalled owner of another shard. */
  stuckOwner: number | undefined
  readonly shards: ShardHandoff = new ShardHandoff({
    clock: this.clock,
    // No other state is read.
    facts: () =>
      ({
        shards: () =>
          [this.stuckOwner, 1].flatMap((owner, index) =>
            owner === undefined
              ? []
              : [{ shard: shardOf(path) + 1 - index, owner, from: this.from, epoch: 3 }],
          ),
      }) as unknown as ClusterFacts,
    member: () => 2,
    beforeRelease: (shards) =>
      shards[0]?.owner === this.stuckOwner ? new Promise(() => undefined) : Promise.resolve(),
    propose: (command) => {
      this.proposed.push(command)
      this.from = 0
      return Promise.resolve({ type: 'counted', count: 1 })
    },
    entities: () => this.awake,
    passivate: () => {
      if (this.maySleep) this.awake = []
      return Promise.resolve()
    },
    stop: (one) => {
      this.stopped.push(one)
      this.awake = []
    },
  })
}

const shed = { type: 'shed', member: 2, shards: [{ shard: shardOf(path), epoch: 3 }] }

test('releases a shard once its entities are passivated', async () => {
  const table = new Table()
  table.shards.changed()
  await table.clock.settle()
  expect(table.proposed).toEqual([shed])
  expect(table.stopped).toEqual([])
})

test('stops an entity after the grace period, then releases its shard', async () => {
  const table = new Table()
  table.maySleep = false
  table.shards.changed()
  await table.clock.advance(handoffGraceMsMax - 1)
  expect(table.proposed).toEqual([])
  await table.clock.advance(200)
  expect(table.stopped).toEqual([path])
  expect(table.proposed).toEqual([shed])
})

test('ignores handoffs from other nodes', async () => {
  const table = new Table()
  table.from = 7
  table.shards.changed()
  await table.clock.advance(handoffGraceMsMax * 2)
  expect(table.proposed).toEqual([])
  expect(table.awake).toEqual([path])
})

test('a stalled owner does not block other handoffs', async () => {
  const table = new Table()
  table.stuckOwner = 7
  table.shards.changed()
  await table.clock.settle()
  expect(table.proposed).toEqual([shed])
})
