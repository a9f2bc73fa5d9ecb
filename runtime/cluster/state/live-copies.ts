// Counts the shards that have records by their whole copies on nodes that are up.
import { redundancyOf } from './redundancy.ts'
import { holdersOf, inSyncMembers, shardKey } from './replica-set.ts'
import type { ClusterFacts } from './cluster-facts.ts'

export interface LiveCopies {
  /** The number of shards with no copy, with one, with two and so on. Those with none are unavailable. */
  readonly shards: readonly number[]
  /** The shards with one copy that should have a second by now: they are mirrored, and no hold explains it. */
  readonly unprotected: number
}

/** @param isMirrored false with `mirrors: 0` */
export function liveCopiesOf(facts: ClusterFacts, isMirrored: boolean): LiveCopies {
  const copies = facts
    .shards()
    .map(({ shard }) => facts.replicas(shardKey(shard)))
    .filter((set) => holdersOf(set).length > 0)
    .map((set) => inSyncMembers(facts, set).length)
  const shards = Array.from(
    { length: Math.max(2, ...copies) + 1 },
    (_, count) => copies.filter((one) => one === count).length,
  )
  const hasMirrors =
    redundancyOf(facts) === 'floor' || [...facts.members()].some(({ mirrors }) => mirrors.length > 0)
  const isExpected = isMirrored && hasMirrors && facts.heldPlacement === undefined
  return { shards, unprotected: isExpected ? (shards[1] ?? 0) : 0 }
}

export interface CopyStatistics {
  /** The number of shards with no whole live copy, with one, with two and so on. Empty on a node without a lease. */
  readonly shards: readonly number[]
  /** The shards without a copy, once there have been some for ten seconds. */
  readonly unavailable: number
  /** The mirrored shards with one copy, once there have been some for a minute outside a hold. */
  readonly unprotected: number
  /** The copies that this process has saved in `diverged/`. */
  readonly diverged: number
}
