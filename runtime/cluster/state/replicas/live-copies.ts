// Counts the shards and the stopped roots that have records, by their whole copies on nodes that are up.
import { redundancyOf } from './redundancy.ts'
import { holdersOf, inSyncMembers, shardKey } from './replica-set.ts'
import { stoppedRootsOf } from './stopped-roots.ts'
import type { ClusterFacts } from '../cluster-facts.ts'

/** The number of shards with no copy, with one, with two and so on. Those with none are unavailable. */
export function shardsByCopies(facts: ClusterFacts): number[] {
  return countByCopies(
    facts,
    facts.shards().map(({ shard }) => shardKey(shard)),
  )
}

/** A root that has opted out of replication counts only while it has no live copy. */
export function stoppedRootsByCopies(facts: ClusterFacts): number[] {
  const counts = (key: string): boolean =>
    !facts.wasUnmirrored(key) || inSyncMembers(facts, facts.replicas(key)).length === 0
  return countByCopies(facts, stoppedRootsOf(facts).filter(counts))
}

/** Whether data should have a second copy by now: the cluster has mirrors, and no hold explains a missing one. */
export function expectsSecondCopy(facts: ClusterFacts): boolean {
  const hasMirrors =
    redundancyOf(facts) === 'floor' || [...facts.members()].some(({ mirrors }) => mirrors.length > 0)
  return hasMirrors && facts.heldPlacement === undefined
}

function countByCopies(facts: ClusterFacts, keys: Iterable<string>): number[] {
  const counts = [0, 0, 0]
  for (const key of keys) {
    const set = facts.replicas(key)
    if (holdersOf(set).length === 0) continue
    const copies = inSyncMembers(facts, set).length
    counts[copies] = (counts[copies] ?? 0) + 1
  }
  return Array.from(counts, (count) => count ?? 0)
}

export interface CopyStatistics {
  /** The number of shards with no whole live copy, with one, with two and so on. Empty on a node without a lease. */
  readonly shards: readonly number[]
  /** The shards without a copy, once there have been some for ten seconds. */
  readonly unavailable: number
  /** The mirrored shards with one copy, once there have been some for a minute outside a hold. */
  readonly unprotected: number
  /** The same three counts for the roots that have records and do not run. */
  readonly stopped?:
    | {
        readonly roots: readonly number[]
        readonly unavailable: number
        readonly unprotected: number
      }
    | undefined
  /** The copies that this process has saved in `diverged/`. */
  readonly diverged: number
}
