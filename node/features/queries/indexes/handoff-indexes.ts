// Before a planned handoff in an embedded cluster, the owner asks whether the new owner's indexes have the shards.
import { groupOf, shardCount, shardOf } from '../../../../runtime/cluster/placement/shard-of.ts'
import { holdersOf, shardKey } from '../../../../runtime/cluster/state/replicas/replica-set.ts'
import { within } from '../../../../runtime/time/timeout.ts'
import { definePeerCall } from '../../../cluster/peer-calls/peer-call.ts'
import type { Shard } from '../../../../runtime/cluster/state/cluster-facts.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { Cluster } from '../../../cluster/cluster.ts'
import type { Indexes } from './indexes.ts'
import type { PeerCall } from '../../../cluster/peer-calls/peer-call.ts'

/** The shards activate no entity until the first answer. */
const answerMs = 500

/** Answers whether the index has these shards. */
export const indexShardsCall: PeerCall<readonly number[], boolean> = definePeerCall('indexShards', {
  callers: 'trusted',
})

export async function findUnindexed(
  cluster: Cluster,
  clock: Clock,
  shards: readonly Shard[],
): Promise<number[]> {
  const { facts } = cluster
  const stored = shards.filter(({ shard }) => holdersOf(facts.replicas(shardKey(shard))).length > 0)
  const checks = Array.from(
    Map.groupBy(stored, ({ owner }) => owner),
    async ([owner, own]) => {
      const numbers = own.map(({ shard }) => shard)
      // Waiting does not help an index that fails.
      const answer = cluster.calls.ask(owner, indexShardsCall, numbers).catch(() => true)
      return (await within(clock, { ms: answerMs }, answer)) === true ? [] : numbers
    },
  )
  return (await Promise.all(checks)).flat()
}

/** Answers on the new owner. */
export function indexShards(
  { facts }: Cluster,
  indexes: Indexes,
  shards: readonly number[],
): Promise<boolean> {
  return indexes.catchUp((type) => {
    const group = groupOf(shardOf(`${type}/`, facts.shardGroups))
    return shards.filter((shard) => groupOf(shard) === group).map((shard) => shard % shardCount)
  })
}
