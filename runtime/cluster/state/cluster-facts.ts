// Read-only view of the cluster state. Returned values are immutable.
import type { KeptDrain } from './kept-drain.ts'
import type { HeldPlacement } from './replicas/held-placement.ts'
import type { ReplicaFacts } from './replicas/replica-set.ts'
import type { ShardGroups } from '../placement/shard-of.ts'
import type { Ended } from './decision.ts'
import type { Home } from './home.ts'
import type { Member } from './member.ts'

/** A named lease and its holder. */
export interface Lease {
  readonly name: string
  readonly member: number
  readonly epoch: number
}

/** A partition of the entity key space. */
export interface Shard {
  readonly shard: number
  /** 0 if no member is eligible. */
  readonly owner: number
  /** Rises with each owner. */
  readonly epoch: number
  /** The member that must hand it off before the owner may start, or 0. */
  readonly from: number
  /** The epoch in which its writer took over. Absent if that was before format level 7. */
  readonly writerEpoch?: number
  /** The member that takes over once it is in sync. Absent if the shard is where it should be. */
  readonly target?: number
  /** The highest versions of its entity types that have owned it, as `name@version`. Absent if all were 1. */
  readonly needs?: readonly string[]
  /** It goes back to older code on request: its writer downgrades the stored entities before the handoff. */
  readonly isReturning?: boolean
  /** Why it stays with its target or owner, for as long as that member is up, instead of being balanced. */
  readonly pin?: ShardPin
}

/** `operator`: it was moved by a command · `handler`: an entity needed a handler that other members lack. */
export type ShardPin = 'operator' | 'handler'

export interface ClusterFacts extends ReplicaFacts {
  /** Increases with every member change except load. */
  readonly view: number
  /** The cluster version: the command set that all members support. */
  readonly formatLevel: number
  /** The highest epoch issued for any name. */
  readonly lastEpoch: number
  readonly shardGroups: ShardGroups
  readonly memberCount: number
  /** The highest number that a member has been given. */
  readonly lastMember: number
  readonly homeCount: number
  /** Set while the cluster waits for a node to return. @internal */
  readonly heldPlacement?: HeldPlacement | undefined
  /** Whether the member's stop or failure would begin a hold. @internal */
  isExpectedBack(member: number): boolean
  /** An operator's drain of the machine with these keys. @internal */
  keptDrainOf(peer: string): KeptDrain | undefined
  /** @internal */
  keptDrains(): Iterable<KeptDrain>
  /** The roots that have a replica set and no home. @internal */
  stoppedRoots(): Iterable<string>
  /** Whether a stopped root had opted out of replication. @internal */
  wasUnmirrored(rootPath: string): boolean
  /** The position in the log of `node` at which its copy of a shard equalled that of `other`. @internal */
  baselineOf(shard: number, node: string, other: string): number | undefined
  /** The highest such position, with any other node. */
  newestBaselineOf(shard: number, node: string): number | undefined
  member(number: number): Member | undefined
  memberByPeer(peer: string): Member | undefined
  memberByName(name: string): Member | undefined
  memberByUid(uid: string): Member | undefined
  /** By number, the lowest first. */
  members(): Iterable<Member>
  home(rootPath: string): Home | undefined
  /** The root that is the longest prefix of the path. */
  under(path: string): Home | undefined
  /** Roots that are ancestors or descendants of the path; they are colocated. */
  kinOf(path: string): Home[]
  homes(): Iterable<Home>
  /** Member 0 selects unassigned roots. */
  homesOf(member: number): Iterable<Home>
  homeCountOf(member: number): number
  setting(key: string): string | undefined
  settings(): Iterable<readonly [key: string, value: string]>
  lease(name: string): Lease | undefined
  leases(): Iterable<Lease>
  /** All of them, by number from 0. */
  shards(): readonly Shard[]
  /** The shard of an entity's path. */
  shardOf(path: string): Shard | undefined
  isRevoked(peer: string): boolean
  revoked(): Iterable<string>
  /** Recently ended members, oldest first. */
  ended(): readonly Ended[]
}
