// Reads something of every shard of a type exactly once, on the node that has all of that shard's records.
import { groupOf, shardCount, shardOf } from '../../../runtime/cluster/placement/shard-of.ts'
import { holdersOf, shardKey, writerOf } from '../../../runtime/cluster/state/replicas/replica-set.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { recordsUnavailable } from '../../hosting/thread-rpc/unavailable.ts'
import type { Shard } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { Cluster } from '../../cluster/cluster.ts'

/** Shards are numbered within their group. */
export const allShards: readonly number[] = Array.from({ length: shardCount }, (_, shard) => shard)

/** The shards that have records, by their owner. @throws {Fault} `records-unavailable` */
export function shardOwners(
  cluster: Cluster,
  type: string,
  shards: readonly number[] = allShards,
): (readonly [member: number, shards: number[]])[] {
  const { facts } = cluster
  const used = shards
    .flatMap((shard) => shardAt(cluster, type, shard) ?? [])
    .filter(({ shard }) => holdersOf(facts.replicas(shardKey(shard))).length > 0)
  for (const { shard } of used) {
    const unavailable = recordsUnavailable(facts, shardKey(shard), `${type}/*`)
    if (unavailable !== undefined) throw unavailable
  }
  return Array.from(Map.groupBy(used, writerOf), ([member, some]) => [
    member,
    some.map(({ shard }) => shard % shardCount),
  ])
}

/** Whether this node is the shard's owner and in sync. */
export function servesShard(cluster: Cluster | undefined, type: string, position: number): boolean {
  if (cluster === undefined) return true
  const shard = shardAt(cluster, type, position)
  if (shard === undefined || !cluster.mayAct || writerOf(shard) !== cluster.member) return false
  return cluster.mirrors?.isInSync(shardKey(shard.shard), cluster.member) ?? true
}

/** @throws {Fault} `shard-moved` unless this node serves the shards both before and after the read */
export async function whileServing<T>(
  cluster: Cluster | undefined,
  { type, shards }: { readonly type: string; readonly shards: readonly number[] },
  read: () => Promise<T>,
): Promise<T> {
  const check = (): void => {
    if (shards.every((shard) => servesShard(cluster, type, shard))) return
    throw new Fault('shard-moved', `Cannot query "${type}": some of its entities are moving between nodes`, {
      hint: 'Retry, or raise timeoutMs.',
      details: { isTransient: true },
    })
  }
  check()
  const result = await read()
  check()
  return result
}

function shardAt({ facts }: Cluster, type: string, position: number): Shard | undefined {
  return facts.shards()[groupOf(shardOf(`${type}/`, facts.shardGroups)) * shardCount + position]
}
