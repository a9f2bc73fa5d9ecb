// Reports why a node's shards cannot return to older code, without changing them.
import { typesIn } from '../../../../../runtime/cluster/placement/shard-hosts.ts'
import { groupOf } from '../../../../../runtime/cluster/placement/shard-of.ts'
import { writerOf } from '../../../../../runtime/cluster/state/replicas/replica-set.ts'
import { checkChildren } from '../../../../hosting/shard-handoff/newer-children.ts'
import type { NodeQuery } from '../../../admin/statistics/node-query.ts'

/** The input has `shards`, and the destination's member number as `to`. The result is null if nothing is in the way. */
export const nodeRollbackCheck: NodeQuery<string | null> = {
  name: 'node-rollback-check',
  async run({ cluster, definitions, runtime }, input) {
    const { shards: asked, to } = Object(input) as Record<string, unknown>
    const hosts = cluster?.facts.member(Number(to))?.hosts
    if (cluster === undefined || hosts === undefined || !Array.isArray(asked))
      return 'their destination has left'
    const { facts, member } = cluster
    const own = facts.shards().filter((one) => asked.includes(one.shard) && writerOf(one) === member)
    const shards = own.map(({ shard }) => shard)
    const refusal = await checkChildren({
      durability: runtime.host.durability,
      facts,
      definitions: definitions.list().map(({ definition }) => definition),
      hosts,
      shards,
      types: [...new Set(shards.map(groupOf))].flatMap((group) => typesIn(facts.shardGroups, group)),
    })
    return refusal?.message ?? null
  },
}
