// The council's interface: a replicated command log that every node applies in the same order. See `startCouncil`.
import type { Fault } from '../../faults/fault.ts'
import type { Clock } from '../../contracts/clock.ts'
import type { DurableDisk } from '../../contracts/disk.ts'
import type { Random } from '../../contracts/random.ts'

/** The replicated state machine. Only commands change it, so all replicas are equal at the same index. */
export interface CouncilMachine {
  /**
   * Applies a command; called once per index, in order. Must be deterministic and must not throw.
   * @returns the response for the proposer, at most `answerBytesMax`
   */
  apply(index: number, command: Uint8Array): Uint8Array
  /** Serializes the state to at most `snapshotBytesMax` bytes, which must not be modified afterwards. */
  snapshot(): Uint8Array
  /**
   * Replaces the state with a snapshot, skipping the commands in between.
   * @param index of the last command in it
   */
  restore(bytes: Uint8Array, index: number): void
}

export interface CommitResult {
  /** The log index. */
  readonly index: number
  /** The result of the local `apply`; empty if `isAnswerLost`. */
  readonly answer: Uint8Array
  /** The command was applied, but this node skipped it by installing a snapshot. */
  readonly isAnswerLost: boolean
}

/** A `learner` is not a voter, or does not yet know that it is one. */
export type CouncilRole = 'leader' | 'candidate' | 'follower' | 'learner' | 'stopped'

export type VoterChange = { readonly add: number } | { readonly remove: number }

export interface CouncilWatcher {
  /** Leader, term, role or voters changed. Always called asynchronously. */
  changed?(): void
  /** Everything up to this index has been applied here. */
  applied?(index: number): void
  /** The council stopped; `fault` is undefined after a call to `stop`. */
  stopped?(fault: Error | undefined): void
}

export interface ProposeOptions {
  /** Default `proposeTimeoutMsDefault`. */
  readonly timeoutMs?: number
}

/** A lease that an external store grants. The store's council also removes members whose leases expire. */
export interface StoreLease {
  /** The configured duration. */
  readonly durationMs: number
  /** The duration of the last successful renewal, which is longer while the store is slow. */
  readonly grantedMs: number
  /** How long the latest renewals took to commit. */
  readonly commitMs: number
  /** The longest that any of these ended members may still act, counted from the response. Never rejects. */
  longestMsOf(members: readonly number[]): Promise<number>
  /** Sets the members whose addresses refuse connections. They are removed as soon as their leases expire. */
  setGone(members: readonly number[]): void
  /** Local send time of this node's last successful renewal as that member; -Infinity if there is none. */
  renewedMs(member: number): number
  /** Those of the members that were just seen to renew their leases. It watches them until the next call. */
  renewing(members: readonly number[]): number[]
}

/** One node's council instance. */
export interface Council {
  /** This node's member number. */
  readonly self: number
  readonly role: CouncilRole
  /** The current leader, if known. */
  readonly leader: number | undefined
  readonly term: number
  /** The latest voter list in the local log, committed or not; sorted. */
  readonly voters: readonly number[]
  /** The commit index. */
  readonly committed: number
  readonly applied: number
  /**
   * Local send time of the latest request answered by a leader with a quorum; on the leader, the last quorum
   * contact. Initially -Infinity. A node whose contact is older than its lease must not do exclusive work.
   */
  readonly contactMs: number
  /** On the leader, the local time after which no other leader had a quorum. Infinity elsewhere. */
  readonly soleSinceMs: number
  readonly counts: CouncilCounts
  /** Present if an external store replaces Raft. There are no voters then, and the leader grants no leases. */
  readonly storeLease?: StoreLease
  /** Set while the disk is full. The instance then takes no part in the council, as if its process were paused. */
  readonly storageFault?: Fault | undefined

  /** Tells a council that polls for entries that a peer has seen newer ones. */
  prefetch?(): void

  /**
   * Appends a command to the log. It is applied at most once, even if resent to another leader. Resolves once it is
   * durable on a quorum and applied locally. Concurrent proposals of one node may be reordered.
   * @param command 1 to `commandBytesMax` bytes, which are copied
   * @throws {Fault} `council-full` · `command-too-large` · `council-unreachable` no quorum in time, outcome unknown
   * · `council-stopped`
   */
  propose(command: Uint8Array, options?: ProposeOptions): Promise<CommitResult>

  /**
   * Read barrier: waits until this node has applied everything committed before the call.
   * @returns the applied index
   * @throws {Fault} `council-full` · `council-unreachable` · `council-stopped`
   */
  read(options?: ProposeOptions): Promise<number>

  /**
   * Adds or removes a voter; idempotent. A new voter must be a caught-up learner. Allows one change at a time, and
   * only after the leader has committed an entry in its term.
   * @throws {Fault} `voters-unchanged` it is refused, the details say why · `council-full` · `council-unreachable`
   * · `council-stopped`
   */
  changeVoters(change: VoterChange, options?: ProposeOptions): Promise<void>

  /** Transfers leadership, best effort: on failure this node stays leader. No-op on other nodes. */
  transfer(to: number): void

  /** Handles a peer's message. Never throws or retains `bytes`; invalid messages are counted and dropped. */
  receive(from: number, bytes: Uint8Array): void

  /** @returns a function that unsubscribes */
  watch(watcher: CouncilWatcher): () => void

  /**
   * Stops this instance and rejects pending requests with `council-stopped`. A leader starts a transfer without
   * awaiting it. Closes the files, even if the council has already failed.
   */
  stop(): Promise<void>
}

/** Monotonic counters since startup. */
export interface CouncilCounts {
  readonly messagesOut: number
  /** Malformed or unauthorized messages. */
  readonly messagesBad: number
  /** Applied entries, including skipped duplicates. */
  readonly applied: number
  readonly snapshotsTaken: number
  readonly compactions: number
}

/** Where a voter persists its log, term and vote. */
export interface CouncilStorage {
  readonly disk: DurableDisk
  /** Created if missing and used exclusively. The caller holds the lock. */
  readonly folder: string
  /** Whether to detect a log that has lost synced entries, as a real disk's can. See `end-mark.ts`. */
  readonly marksEnd?: boolean
}

export interface CouncilOptions {
  readonly self: number
  readonly machine: CouncilMachine
  readonly clock: Clock
  readonly random: Random
  /** Best-effort send; must not throw. Takes ownership of `bytes`. */
  readonly send: (to: number, bytes: Uint8Array) => void
  /**
   * Authorizes a peer's proposal on the leader; rejections are counted and yield `proposal-forbidden`. Local state
   * may lag the log, so admit an uncertain case only if the state machine would reject it when invalid. Default:
   * allow all.
   */
  readonly admits?: (from: number, kind: 'command' | 'voters', data: Uint8Array) => boolean
  /** Whether a peer is eligible to vote; if not, its voter-only messages are dropped. Default: all are. */
  readonly couldVote?: (from: number) => boolean
  /** If omitted, nothing is persisted. */
  readonly storage?: CouncilStorage | undefined
  /** Bootstraps a cluster with this node as sole voter if the storage is empty. Set on exactly one node, once. */
  readonly found?: boolean
  /** Members to ask for the leader besides the known voters; called on each attempt. Default none. */
  readonly contacts?: () => readonly number[]
  readonly timing?: Partial<CouncilTiming>
  /** Log growth since the last snapshot that triggers compaction. Default `compactBytesDefault`. */
  readonly compactBytes?: number
}

/** Must be the same on all voters. */
export interface CouncilTiming {
  /** The leader's heartbeat interval. */
  readonly heartbeatMs: number
  /** Lower bound of the randomized election timeout. A voter grants no vote this soon after leader contact. */
  readonly electionMinMs: number
  readonly electionMaxMs: number
}
