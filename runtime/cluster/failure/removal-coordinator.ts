// The leader's side of failure detection: collects suspicions, grants leases and decides removals.
import { LeaseGrants } from './lease-grants.ts'
import { decide, firstRemoval } from './removal-policy.ts'
import { reportFreshMs } from './timing.ts'
import type { Clock } from '../../contracts/clock.ts'
import type { RemovalFacts, FailureDecision, Report } from './decision.ts'
import type { MemberNumber } from './suspicion.ts'
import type { LeaseTiming } from './timing.ts'

/** A member as the council knows it. */
export interface WatchedMember {
  readonly member: MemberNumber
  readonly name: string
  readonly isVoter: boolean
  /** Default: the leader's own. */
  readonly leaseMs?: number
}

/** The current members of one view. */
export interface WatchedView {
  readonly view: number
  readonly members: readonly WatchedMember[]
}

export interface Leadership {
  readonly term: number
  /** See `GrantsOptions`. */
  readonly grantsBeforeMs: number
}

export interface RemovalCoordinatorOptions extends Leadership {
  readonly self: MemberNumber
  readonly clock: Clock
  readonly timing: LeaseTiming
  readonly grant: (member: MemberNumber, sequence: number) => void
}

/** One for each term in which this node leads. */
export class RemovalCoordinator {
  readonly #options: RemovalCoordinatorOptions
  readonly #grants: LeaseGrants
  readonly #reports = new Map<MemberNumber, Report>()
  /** The latest decision for each suspected member. */
  readonly #decisions = new Map<MemberNumber, FailureDecision>()
  #view: WatchedView
  #confirmedMs: number | undefined = undefined
  /** The member whose removal is proposed and not yet resolved. */
  #pending: MemberNumber | undefined = undefined

  constructor(options: RemovalCoordinatorOptions, view: WatchedView) {
    this.#options = options
    this.#view = view
    this.#grants = new LeaseGrants(options)
  }

  get decisions(): readonly FailureDecision[] {
    return [...this.#decisions.values()]
  }

  /** When the earliest deferred removal is due, or Infinity. */
  get dueMs(): number {
    const waits = this.decisions.map(({ judgement: verdict }) =>
      verdict.act === 'wait' ? verdict.untilMs : Infinity,
    )
    return Math.min(Infinity, ...waits)
  }

  mayRemove(member: MemberNumber): boolean {
    return this.#grants.mayRemove(member, this.#options.clock.now())
  }

  view(view: WatchedView): void {
    this.#view = view
    const living = new Set(view.members.map(({ member }) => member))
    const known = new Set([...this.#reports.keys(), ...this.#decisions.keys()])
    for (const gone of known) {
      if (living.has(gone)) continue
      this.#reports.delete(gone)
      this.#decisions.delete(gone)
      this.#grants.forget(gone)
    }
    if (this.#pending !== undefined && !living.has(this.#pending)) this.#pending = undefined
  }

  /** Records the report carried by a member's heartbeat `sequence`. */
  report(member: MemberNumber, sequence: number, report: Report): void {
    if (!this.#view.members.some((one) => one.member === member)) return
    this.#reports.set(member, report)
    // A member that cannot hear the leader would miss the grant, which would only delay its removal.
    if ((report.leaderHeardMs ?? 0) <= reportFreshMs) this.#grants.heard(member, sequence, report.receivedMs)
  }

  confirmed(beganMs: number): void {
    if (this.#confirmedMs !== undefined && beganMs <= this.#confirmedMs) return
    this.#confirmedMs = beganMs
    this.#grants.confirmed(beganMs)
  }

  /** The removal definitely failed. Do not call on an unknown outcome: the next view or term resolves that. */
  refused(member: MemberNumber): void {
    if (this.#pending === member) this.#pending = undefined
  }

  /**
   * Evaluates all suspects.
   * @returns the removal that is to be proposed now, if any
   */
  evaluate(own: Report): FailureDecision | undefined {
    this.#reports.set(this.#options.self, own)
    const subjects = this.#subjects()
    if (subjects.length === 0 && this.#decisions.size === 0) {
      this.#grants.withhold(this.#markedForRemoval())
      return undefined
    }
    const facts = this.#facts(own)
    this.#decisions.clear()
    for (const subject of subjects) {
      const decision = decide(facts, subject, this.#options.clock.wall())
      if (decision.judgement.why !== 'trusted') this.#decisions.set(subject, decision)
    }
    const first = this.#pending === undefined ? firstRemoval(this.decisions) : undefined
    this.#pending ??= first?.subject
    this.#grants.withhold(this.#markedForRemoval())
    return first
  }

  /** Members that are suspected or report a suspicion. */
  #subjects(): MemberNumber[] {
    const subjects = new Set<MemberNumber>()
    for (const [observer, { opinions: suspicions }] of this.#reports) {
      for (const { member } of suspicions) subjects.add(member).add(observer)
    }
    subjects.delete(this.#options.self)
    return this.#view.members.map(({ member }) => member).filter((member) => subjects.has(member))
  }

  #markedForRemoval(): Set<MemberNumber> {
    const marked = this.decisions.filter(({ judgement: verdict }) => verdict.act !== 'keep')
    const members = new Set(marked.map(({ subject }) => subject))
    if (this.#pending !== undefined) members.add(this.#pending)
    return members
  }

  #facts(own: Report): RemovalFacts {
    const { self, term, grantsBeforeMs, timing, clock } = this.#options
    return {
      atMs: clock.now(),
      view: this.#view.view,
      term,
      leader: self,
      confirmedMs: this.#confirmedMs,
      grantsBeforeMs,
      lagMs: own.lagMs,
      timing,
      members: this.#view.members.map((member) => ({
        ...member,
        grantedMs: this.#grants.grantedMs(member.member),
        report: this.#reports.get(member.member),
      })),
    }
  }
}
