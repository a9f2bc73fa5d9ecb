// Removal decisions and their inputs, as plain data that can be stored and explained.
import type { MemberNumber, Suspicion } from './suspicion.ts'
import type { LeaseTiming } from './timing.ts'

export interface MemberFacts {
  readonly member: MemberNumber
  readonly name: string
  readonly isVoter: boolean
  /** Default: that of the leader's `timing`. */
  readonly leaseMs?: number
  /** When the leader received the last heartbeat that it acknowledged; -Infinity is written as undefined. */
  readonly grantedMs: number | undefined
  /** The member's latest report, if any; for the leader, its local one. */
  readonly report: Report | undefined
}

/** The contents of a member's latest heartbeat. */
export interface Report {
  readonly receivedMs: number
  /** Its longest recent event loop stall. */
  readonly lagMs: number
  /** Whether it held a lease. An isolated member suspects all others. */
  readonly isActing: boolean
  /** Time since its last leader contact; undefined if none. */
  readonly leaderHeardMs: number | undefined
  readonly opinions: readonly Suspicion[]
}

/** Input of the removal policy. Times are on the leader's clock. */
export interface RemovalFacts {
  readonly atMs: number
  readonly view: number
  readonly term: number
  readonly leader: MemberNumber
  /** The start of the latest round of the council that a quorum has answered; undefined before the first in this term. */
  readonly confirmedMs: number | undefined
  /** No leader before this one has acknowledged a heartbeat that was received later. */
  readonly grantsBeforeMs: number
  /** The longest stall of the leader's own event loop lately. */
  readonly lagMs: number
  readonly timing: LeaseTiming
  readonly members: readonly MemberFacts[]
}

/**
 * `gone` its address refuses connections · `silent` most observers receive nothing from it · `deaf` it sends, but
 * receives from neither the leader nor most peers · `cut-off` its link to the leader is broken · `link-broken` its
 * link to a peer is broken and it lost the tie-break.
 */
export type RemovalReason = 'gone' | 'silent' | 'deaf' | 'cut-off' | 'link-broken'

/**
 * `trusted` not suspected · `outvoted` too few observers agree · `too-soon` not silent long enough · `leader` it is
 * the leader · `leader-unsure` the leader may be isolated · `leader-stalled` the leader stalled recently.
 */
export type KeepReason = 'trusted' | 'outvoted' | 'too-soon' | 'leader' | 'leader-unsure' | 'leader-stalled'

/** `wait`: stop renewing the member's lease, and remove it once the lease has expired. */
export type RemovalVerdict =
  | { readonly act: 'keep'; readonly why: KeepReason }
  | { readonly act: 'wait'; readonly why: RemovalReason; readonly untilMs: number }
  | { readonly act: 'remove'; readonly why: RemovalReason }

/** One observer's suspicion. */
export interface ObserverSuspicion extends Suspicion {
  readonly observer: MemberNumber
  /** It counts only if the observer held a lease. */
  readonly isActing: boolean
  /** How old it was when it was counted. */
  readonly ageMs: number
}

/** A verdict with its inputs. Times are on the leader's monotonic clock; `wallMs` is for display. */
export interface FailureDecision {
  readonly subject: MemberNumber
  readonly name: string
  readonly judgement: RemovalVerdict
  readonly atMs: number
  readonly wallMs: number
  readonly view: number
  readonly term: number
  readonly leader: MemberNumber
  /** Observers with a fresh report and no recent stall. */
  readonly listened: readonly MemberNumber[]
  /** Suspicions against the subject. */
  readonly against: readonly ObserverSuspicion[]
  /** Voters in contact with the leader. */
  readonly votersHeard: readonly MemberNumber[]
  readonly quorum: number
  /** How long ago the round began that a quorum answered last; undefined if none has. */
  readonly confirmedAgoMs: number | undefined
  /** The latest possible expiry of the subject's lease. */
  readonly leaseOverMs: number
  readonly grantedMs: number | undefined
  readonly timing: LeaseTiming
}
