// Which nodes store the records of a root or shard. Nodes are listed by name, because a journal outlives its process.
import type { Member } from '../member.ts'

/** The cluster version that introduced replica sets. */
export const replicaSetsVersion = 2
/** Distinct first path segments that a node reports for the records it had before its first join. */
export const importedTypesMax = 1_024

export interface ReplicaSet {
  /** Rises with each change, for compare-and-swap. */
  readonly version: number
  /** Each of these nodes has every acknowledged record. */
  readonly inSync: readonly string[]
  /** These may each lack records. If no node is in sync, the copies of all of them are merged. */
  readonly unverified: readonly string[]
  /** These were replicas, but returned with an empty or older journal. */
  readonly lost: readonly string[]
  /** The second copy, while only one node is in sync. */
  readonly split?: SplitCopy | undefined
}

/** Two nodes that together have every acknowledged record. Writes wait for the substitute for as long as this holds. */
export interface SplitCopy {
  /** It was in sync until it was dropped. */
  readonly former: string
  /** It has each stream that was written or read since. */
  readonly substitute: string
  /** A position in the substitute's log before all of those records. */
  readonly since: number
}

/** What the council knows about a node's journal. */
export interface NodeJournal {
  readonly node: string
  /** The last member that registered it; 0 for a node known only from before replica sets. */
  readonly member: number
  readonly isTrusted: boolean
  /** Its last reported position. A shorter journal has lost records. */
  readonly position: number
  /** The position it had before it last became shorter, or 0. */
  readonly lostPosition: number
  /** Whether an operator ever gave up its records, so that it may hold acknowledged ones that others lack. */
  readonly isLossAccepted: boolean
  /** Possible entity types among the records it had before its first join. */
  readonly importedTypes: readonly string[]
}

export interface ReplicaFacts {
  /** @param key a root's path, or a `shardKey` */
  replicas(key: string): ReplicaSet
  /** Includes the sets of stopped roots. */
  replicaSets(): Iterable<readonly [key: string, set: ReplicaSet]>
  journalOf(node: string): NodeJournal | undefined
  /** The node's current member, once it has registered its journal. Only then does it count as a replica. */
  replicaMember(node: string): Member | undefined
}

/** Nothing is stored on any node, so placement is unconstrained. With a shared store, all sets stay like this. */
export const noReplicas: ReplicaSet = { version: 0, inSync: [], unverified: [], lost: [] }

/** Cached, because a new string must be hashed again for each lookup. */
const shardKeys: string[] = []

/** No path starts with `#`. */
export function shardKey(shard: number): string {
  return (shardKeys[shard] ??= `#${shard}`)
}

/** @returns undefined for the key of a root */
export function shardIn(key: string): number | undefined {
  return key.startsWith('#') ? Number(key.slice(1)) : undefined
}

/** The member that may write to a shard: during a handoff, still the previous owner. */
export function writerOf({ owner, from }: { readonly owner: number; readonly from: number }): number {
  return from === 0 ? owner : from
}

export function holdersOf({ inSync, unverified, lost }: ReplicaSet): string[] {
  return [...inSync, ...unverified, ...lost]
}

export function inSyncMembers(facts: Pick<ReplicaFacts, 'replicaMember'>, { inSync }: ReplicaSet): Member[] {
  return inSync.map((node) => facts.replicaMember(node)).filter((member) => member !== undefined)
}

/** Those of a split copy's two nodes that are up with their journals. */
export function splitMembers(facts: Pick<ReplicaFacts, 'replicaMember'>, { split }: ReplicaSet): Member[] {
  if (split === undefined) return []
  return [split.former, split.substitute].flatMap((node) => facts.replicaMember(node) ?? [])
}

/** The nodes that the records are waiting for; empty if all acknowledged records can be read now. */
export function missingHolders(
  facts: Pick<ReplicaFacts, 'replicaMember'>,
  set: ReplicaSet,
): readonly string[] {
  if (splitMembers(facts, set).length === 2) return []
  if (set.inSync.length > 0) return inSyncMembers(facts, set).length > 0 ? [] : set.inSync
  if (set.unverified.length === 0) return set.lost
  return set.unverified.filter((node) => facts.replicaMember(node) === undefined)
}
