// In an embedded cluster, a query's rows come from the owners of the shards.
import { clusterResult } from '../cache/cluster-cache.ts'
import { isConclusive } from '../indexes/match-checks.ts'
import type { OwnerQueries } from './owner-queries.ts'
import type { ClusterSource } from './cluster-queries.ts'

export function ownerSource(owners: OwnerQueries): ClusterSource {
  const read: ClusterSource['readFollowed'] = async (type, plan) => {
    const { parts, isSettled } = await owners.read(type, plan)
    return clusterResult(plan, parts, isSettled && isConclusive(type, plan, parts))
  }
  // An owner brings its own table up to date, so a check is needed only to use a cached result.
  return {
    follower: owners.follower,
    readsAfterCheck: false,
    read,
    readFollowed: read,
    open() {},
    dropCached() {},
  }
}
