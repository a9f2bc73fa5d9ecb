// Tells a client which shards this node serves, so that it can send an entity's messages to their owner.
import { defineCommand } from '../apps/app-command.ts'
import { ownedShardsCommand } from '../client/shard-map.ts'
import { writerOf } from '../../runtime/cluster/state/replicas/replica-set.ts'
import type { OwnedShards } from '../client/shard-map.ts'

export const ownedShards = defineCommand({
  name: ownedShardsCommand,
  summary: 'List the shards that this node owns.',
  // Anonymous clients send messages too. The result names no address, member or key.
  role: 'public',
  isHidden: true,
  http: { method: 'GET', path: '/service/shards' },
  run(_, { node: { cluster } }): OwnedShards | null {
    if (cluster === undefined) return null
    const { id, facts, member } = cluster
    const owned = facts.shards().filter((shard) => member !== 0 && writerOf(shard) === member)
    return {
      cluster: id,
      groups: [...facts.shardGroups].filter(([, group]) => group !== 0),
      shards: owned.map(({ shard }) => shard),
    }
  },
})
