// Tells groups where their members run, from the cluster state.
import { isTrusted } from '../../../runtime/cluster/state/member.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { GroupsApiDeps } from '../groups-api.ts'

interface PlacedCluster {
  readonly facts: ClusterFacts
  isEntity(path: string): boolean
}

type GroupPlacement = Pick<GroupsApiDeps, 'survivingOwnerOf' | 'entityEpochOf' | 'mayWithdraw'>

export function groupPlacementOf(
  cluster: PlacedCluster,
  survivingOwnerOfRoot: GroupPlacement['survivingOwnerOf'],
): GroupPlacement {
  const shardOf = (path: string): ReturnType<ClusterFacts['shardOf']> =>
    cluster.facts.under(path) === undefined && cluster.isEntity(path)
      ? cluster.facts.shardOf(path)
      : undefined
  return {
    survivingOwnerOf(path) {
      const shard = shardOf(path)
      if (shard === undefined) return survivingOwnerOfRoot(path)
      // Any node can keep an entity's entries while its shard waits for an owner.
      return shard.owner === 0 ? [...cluster.facts.members()].find(isTrusted)?.number : shard.owner
    },
    entityEpochOf(path) {
      const shard = shardOf(path)
      return shard && (shard.owner === 0 || shard.from !== 0 ? 'moving' : shard.epoch)
    },
    mayWithdraw(number, path) {
      const { facts } = cluster
      const member = facts.member(number)
      if (member === undefined) return false
      return isTrusted(member) || facts.under(path)?.member === number
    },
  }
}
