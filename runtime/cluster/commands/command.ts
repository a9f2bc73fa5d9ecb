// Commands that change the cluster state through the council's log. The proposer supplies all timestamps.
import type { NodeKind, PeerId } from '../../contracts/transport.ts'
import type { ShardPin } from '../state/cluster-facts.ts'
import type { Decision } from '../state/decision.ts'
import type { OnLoss } from '../state/home.ts'
import type { Member } from '../state/member.ts'

/** Claims, releases or moves of roots in one council command. `claimsThatFit` also limits their size. */
export const batchMax = 96

/** A request for a root name. */
export interface Claim {
  readonly top: string
  readonly onLoss: OnLoss
  /** `name@version`. */
  readonly definition: string
  readonly spec: Uint8Array
  readonly isSingleton: boolean
  /** Idempotency key chosen by the claimer: a retried claim gets the same result. */
  readonly ticket: number
}

/** A root and its expected epoch. */
export interface HomeMark {
  readonly top: string
  readonly epoch: number
}

/** A shard and its expected epoch. */
export interface ShardMark {
  readonly shard: number
  readonly epoch: number
}

/** Adds a member; idempotent per `uid`. A new `uid` of the same peer atomically ends its previous member. */
export interface Join {
  readonly type: 'join'
  readonly peer: PeerId
  readonly uid: string
  readonly name: string
  readonly kind: NodeKind
  readonly addresses: readonly string[]
  readonly labels: readonly string[]
  readonly hosts: readonly string[]
  readonly atMs: number
  /** The cluster version that it declares; default 1. */
  readonly supportedLevel?: number
}

/** Raises the cluster version. The proposer has checked that the members up to `lastMember` support it. */
export interface Finalize {
  readonly type: 'finalize'
  readonly level: number
  readonly lastMember: number
}

/** Updates member metadata; omitted fields are unchanged. */
export interface Update extends Partial<Pick<Member, 'addresses' | 'labels' | 'hosts' | 'load' | 'door'>> {
  readonly type: 'update'
  readonly number: number
}

/** Marks a member ready for roots; also cancels a drain that is not kept. */
export interface Up {
  readonly type: 'up'
  readonly number: number
}

/** Stops placing roots on a member and reassigns its shards. */
export interface Drain {
  readonly type: 'drain'
  readonly number: number
}

/** Sets the mirrors that must store a member's records before they are acknowledged. */
export interface Mirror {
  readonly type: 'mirror'
  readonly number: number
  readonly mirrors: readonly number[]
}

/** Graceful departure. Remaining roots are treated as in a removal. */
export interface Leave {
  readonly type: 'leave'
  readonly number: number
  readonly atMs: number
}

/** Removes a failed member. */
export interface Remove {
  readonly type: 'remove'
  readonly number: number
  readonly decision: Decision
}

/** Bans a peer's keys and removes its current member. */
export interface Revoke {
  readonly type: 'revoke'
  readonly peer: PeerId
  readonly decision: Decision
}

/** Lifts a revocation. */
export interface Unrevoke {
  readonly type: 'pardon'
  readonly peer: PeerId
}

/** Each claim succeeds or fails independently. */
export interface ClaimHomes {
  readonly type: 'claim'
  readonly member: number
  readonly claims: readonly Claim[]
}

/** Releases each root that `member` still owns at that epoch. Operators use member 0 for unassigned roots. */
export interface ReleaseHomes {
  readonly type: 'release'
  readonly member: number
  readonly homes: readonly HomeMark[]
}

/** Atomic compare-and-swap: moves all roots to `to` if every epoch matches. Must include colocated roots. */
export interface RehomeHomes {
  readonly type: 'rehome'
  readonly homes: readonly HomeMark[]
  readonly to: number
}

/** Confirms that failed-over roots are running on `member`. */
export interface SettleHomes {
  readonly type: 'settle'
  readonly member: number
  readonly homes: readonly HomeMark[]
}

/** Completes the handoff of shards, so that their new owners may start. */
export interface Shed {
  readonly type: 'shed'
  readonly member: number
  readonly shards: readonly ShardMark[]
}

/** Gives an entity type its shard group before its first entity runs. Idempotent. */
export interface PlaceEntityType {
  readonly type: 'place-type'
  readonly name: string
}

/** Moves shards to the release that a member runs. They are balanced among the members with that release. */
export interface ShiftShards {
  readonly type: 'shift'
  readonly shards: readonly ShardMark[]
  readonly to: number
  /** Allows older code than the shards need, once their entities are downgraded. */
  readonly isReturning: boolean
}

/** Moves shards to a member and keeps them there. Without `pin`, it only ends their pins. */
export interface PinShards {
  readonly type: 'pin'
  readonly shards: readonly ShardMark[]
  readonly to: number
  readonly pin?: ShardPin
}

/** Acquires a named lease until it is released or its holder ends. Idempotent for the holder. */
export interface TakeLease {
  readonly type: 'lease'
  readonly name: string
  readonly member: number
}

export interface EndLease {
  readonly type: 'unlease'
  readonly name: string
  readonly member: number
  readonly epoch: number
}

/** A setting of the whole cluster; without a value it is deleted. */
export interface SetSetting {
  readonly type: 'set'
  readonly key: string
  readonly value?: string
}

/**
 * `suspect`: empty, or repaired when it was opened · `restored`: deliberately reset to a backup of the whole cluster ·
 * `damaged`: any actor may have lost records · `backup`: this node alone was reset to a backup.
 */
export type JournalCondition = 'intact' | 'suspect' | 'restored' | 'damaged' | 'backup'

/** Registers a member's journal as a replica. Later commands of the same member only advance the position. */
export interface RegisterJournal {
  readonly type: 'journal'
  readonly member: number
  readonly position: number
  readonly condition: JournalCondition
  /** See `NodeJournal`. */
  readonly importedTypes: readonly string[]
}

/** Replica sets that one council command changes. */
export const replicaUpdatesMax = 256

/** Applies only at the given ownership epoch and set version. */
export interface ReplicaUpdate {
  readonly key: string
  readonly epoch: number
  readonly version: number
  /** Members that have caught up. Not names, since a node may have restarted with another journal since. */
  readonly add: readonly number[]
  readonly remove: readonly string[]
}

/**
 * An owner, or any trusted member for a stopped root, declares that it has all records, and changes the in-sync
 * replicas. Unverified and lost ones are dropped.
 */
export interface UpdateReplicas {
  readonly type: 'replicas'
  readonly member: number
  readonly updates: readonly ReplicaUpdate[]
}

/** One node's part in a comparison of copies. */
export interface ComparedLog {
  readonly member: number
  /** Its tip before the comparison, which becomes the baseline. */
  readonly position: number
  /** Its tip afterwards. The baseline relies on the records up to here, so a shorter journal counts as lost. */
  readonly reached: number
}

/** An owner has reconciled shards with a peer. Applies to each shard only at the given epoch and set version. */
export interface SetBaselines {
  readonly type: 'baselines'
  readonly owner: ComparedLog
  readonly peer: ComparedLog
  readonly shards: readonly Pick<ReplicaUpdate, 'key' | 'epoch' | 'version'>[]
}

/** Declares whether the placement of shards is held when this member stops or fails. */
export interface ExpectBack {
  readonly type: 'expect-back'
  readonly member: number
  readonly isExpected: boolean
}

/** Like `drain`, for a member that is expected back. */
export interface Stopping {
  readonly type: 'stopping'
  readonly number: number
}

/** Ends the hold on placement, if it is still the one that began in this view. */
export interface EndHold {
  readonly type: 'end-hold'
  readonly since: number
}

/** A returning member has found newer records of these units on another node, and stops counting as in sync. */
export interface Behind {
  readonly type: 'behind'
  readonly member: number
  readonly ahead: string
  readonly keys: readonly string[]
}

/** An operator gives up the records that only this node has. */
export interface AcceptLoss {
  readonly type: 'accept-loss'
  readonly node: string
}

/** An operator's drain, which also applies to the node's later members. The node may be away. */
export interface KeepDrain {
  readonly type: 'keep-drain'
  readonly node: string
  readonly until: 'restart' | 'undo'
}

/** Ends a node's drain, kept or not. */
export interface Undrain {
  readonly type: 'undrain'
  readonly node: string
}

/** Removes drained nodes from each replica set in which a remaining node is in sync. Counts the units that need them. */
export interface Retire {
  readonly type: 'retire'
  readonly nodes: readonly string[]
  /** Their per-node roots, which end with them. */
  readonly ownRoots: readonly string[]
  /** If set, nothing changes while a unit needs the nodes. Afterwards, their machines can never join again. */
  readonly isFinal: boolean
}

export type Command =
  | Join
  | Update
  | Up
  | Drain
  | Mirror
  | Leave
  | Remove
  | Revoke
  | Unrevoke
  | ClaimHomes
  | ReleaseHomes
  | RehomeHomes
  | SettleHomes
  | Shed
  | PlaceEntityType
  | ShiftShards
  | Finalize
  | PinShards
  | TakeLease
  | EndLease
  | SetSetting
  | RegisterJournal
  | UpdateReplicas
  | AcceptLoss
  | SetBaselines
  | ExpectBack
  | Stopping
  | EndHold
  | Behind
  | KeepDrain
  | Undrain
  | Retire
