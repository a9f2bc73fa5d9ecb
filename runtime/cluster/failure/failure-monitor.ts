// A node's failure monitor: exchanges heartbeats, holds the lease and, on the leader, decides removals.
import { nextTickMs } from '../../time/next-tick.ts'
import { fullMeshMembersMax } from './heartbeat-peers.ts'
import { RemovalCoordinator } from './removal-coordinator.ts'
import { FailureDetector } from './detector.ts'
import { quorumOf } from './removal-policy.ts'
import { Lease } from './lease.ts'
import { RoundTrips } from './round-trips.ts'
import { suspicionsMax } from './suspicion.ts'
import { beatEveryMs, leaseTimingDefault, tickEveryMs } from './timing.ts'
import type { Alarm, Clock } from '../../contracts/clock.ts'
import type { Random } from '../../contracts/random.ts'
import type { Leadership, WatchedView } from './removal-coordinator.ts'
import type { FailureDecision, Report } from './decision.ts'
import type { Heartbeat, FailureMessage } from './failure-message.ts'
import type { MemberNumber, Suspicion } from './suspicion.ts'
import type { LeaseTiming } from './timing.ts'

export interface FailureMonitorOptions {
  readonly self: MemberNumber
  readonly clock: Clock
  readonly random: Random
  /** Of this node's lease, and of the members whose view entry names none. */
  readonly timing?: LeaseTiming | undefined
  /** Best-effort send on the signal lane; must not throw. */
  readonly send: (to: MemberNumber, message: FailureMessage) => void
  /** The lease expired. A node starts frozen. */
  readonly onFrozen: () => void
  readonly onThawed: () => void
  /**
   * On the leader: propose this removal now. No other follows until a view without the member, or `refused`. Never
   * retry it in a later term, when its evidence may be stale.
   */
  readonly onDecision: (decision: FailureDecision) => void
}

export class FailureMonitor {
  readonly lease: Lease
  readonly #roundTrips: RoundTrips
  readonly #options: FailureMonitorOptions
  readonly #timing: LeaseTiming
  readonly #detector: FailureDetector
  #view: WatchedView = { view: 0, members: [] }
  #leader: MemberNumber | undefined = undefined
  #coordinator: RemovalCoordinator | undefined = undefined
  #voters: readonly MemberNumber[] = []
  #sequence = 0
  #beatMs = -Infinity
  /** Something has changed since the last heartbeat. */
  #hasChanges = false
  /** The node lacked contact with a quorum while frozen. */
  #wasCutOff = false
  #tick: Alarm | undefined = undefined
  #due: Alarm | undefined = undefined

  constructor(options: FailureMonitorOptions) {
    this.#options = options
    const { self, clock, random, send } = options
    this.#timing = options.timing ?? leaseTimingDefault
    this.#detector = new FailureDetector({ self, random, send })
    this.#roundTrips = new RoundTrips(clock, (member, onPong) => this.#detector.ping(member, onPong))
    this.lease = new Lease({
      clock,
      leaseMs: this.#timing.leaseMs,
      onFrozen: options.onFrozen,
      onThawed: () => this.#thawed(),
    })
  }

  /** This node's current suspicions. */
  get opinions(): readonly Suspicion[] {
    return this.#detector.suspicions(this.#options.clock.now())
  }

  /** On the leader, the decisions about suspected members; empty elsewhere. */
  get decisions(): readonly FailureDecision[] {
    return this.#coordinator?.decisions ?? []
  }

  /** Whether this node and the member exchange heartbeats. */
  monitors(member: MemberNumber): boolean {
    return this.#detector.peer(member)?.isMonitored === true
  }

  /** Whether most of this node and its heartbeat peers are known to have no lease, as while their database restarts. */
  get isMajorityFrozen(): boolean {
    const peers = this.#detector.heartbeatPeers
    const frozen = peers.filter(({ isActing, isSuspected }) => !isActing && !isSuspected)
    return frozen.length + Number(!this.lease.isValid) >= quorumOf(peers.length + 1)
  }

  /** Whether a majority of the voters, without this node, has lately reported a valid lease. */
  get isQuorumActing(): boolean {
    const peers = this.#voters.map((member) => this.#detector.peer(member))
    return (
      peers.filter((peer) => peer?.isActing === true && !peer.isSuspected).length >= quorumOf(peers.length)
    )
  }

  /** The round trip within which a majority of the voters responds; see `RoundTrips.to`. */
  get quorumRoundTripMs(): number | undefined {
    const voters = this.#voters
    const timesMs = voters.flatMap((member) =>
      member === this.#options.self ? 0 : (this.#roundTrips.to(member) ?? []),
    )
    return timesMs.toSorted((a, b) => a - b)[quorumOf(voters.length) - 1]
  }

  /** Starts heartbeats and monitoring. */
  start(): void {
    this.#tick ??= this.#next()
  }

  close(): void {
    this.#tick?.cancel()
    this.#due?.cancel()
    this.#tick = undefined
    this.lease.close()
  }

  /** Updates the membership, which includes this node once it has joined. */
  view(view: WatchedView): void {
    this.#view = view
    this.#detector.members(view.members, this.#options.clock.now())
    this.#voters = view.members.filter(({ isVoter }) => isVoter).map(({ member }) => member)
    this.#roundTrips.retain(this.#voters)
    this.#coordinator?.view(view)
    if (this.#coordinator !== undefined) this.#decideRemovals()
  }

  /** Call once per term, after this leader has applied an entry of its term and so knows all committed state. */
  leads(leadership: Leadership): void {
    const { self, clock, send } = this.#options
    this.#leader = self
    const grant = (member: MemberNumber, sequence: number): void => send(member, { type: 'grant', sequence })
    this.#coordinator = new RemovalCoordinator(
      { ...leadership, self, clock, timing: this.#timing, grant },
      this.#view,
    )
    this.#confirmAlone()
  }

  /** Another node is the leader, or there is none. */
  follows(leader: MemberNumber | undefined): void {
    this.#leader = leader
    this.#coordinator = undefined
    this.#due?.cancel()
    this.#due = undefined
  }

  /** On the leader: a quorum confirmed the round that started at `beganMs`. Not needed for a sole voter. */
  confirmed(beganMs: number): void {
    this.#coordinator?.confirmed(beganMs)
    if (this.#coordinator !== undefined) this.lease.confirmed(beganMs)
  }

  /** On the leader: the proposed removal definitely failed. */
  refused(member: MemberNumber): void {
    this.#coordinator?.refused(member)
  }

  /** A connection to the member was established. */
  connected(member: MemberNumber): void {
    this.#detector.heard(member, this.#options.clock.now())
    // Report recoveries on the next tick: a heartbeat round per connection would be quadratic in a burst.
    if (this.#updateSuspicions()) this.#hasChanges = true
    this.#evaluate()
  }

  /**
   * An immediate reconnect, without backoff, failed.
   * @param how `refused` only if the member's own address refused it, not a relay
   */
  redialFailed(member: MemberNumber, how: 'refused' | 'unreachable'): void {
    this.#detector.peer(member)?.redialFailed(how)
    this.#check()
  }

  /** Records other traffic from the member. */
  traffic(member: MemberNumber): void {
    this.#detector.heard(member, this.#options.clock.now())
  }

  receive(from: MemberNumber, message: FailureMessage): void {
    const nowMs = this.#options.clock.now()
    if (this.#detector.peer(from) === undefined) return
    this.#detector.receive(from, message, nowMs)
    if (message.type === 'grant') this.lease.granted(message.sequence)
    if (message.type === 'beat' && message.heard > 0 && this.#voters.includes(from))
      this.#roundTrips.onHeartbeat(from, this.#sequence - message.heard)
    if (message.type !== 'beat' || this.#coordinator === undefined) return
    this.#coordinator.report(from, message.sequence, {
      receivedMs: nowMs,
      lagMs: message.lagMs,
      isActing: message.isActing,
      leaderHeardMs: message.heard === 0 ? undefined : message.heardMs,
      opinions: message.opinions,
    })
    if (message.opinions.length > 0) this.#decideRemovals()
  }

  /** Resets silence only after isolation. A node that merely awaited an election keeps suspecting the old leader. */
  #thawed(): void {
    if (this.#wasCutOff) this.#detector.resetSilence(this.#options.clock.now())
    this.#wasCutOff = false
    this.#options.onThawed()
  }

  #hearsQuorum(): boolean {
    const voters = this.#voters
    const heard = voters.filter((member) => this.#detector.peer(member)?.isSuspected !== true)
    return heard.length >= quorumOf(voters.length)
  }

  #next(): Alarm {
    const { clock } = this.#options
    const dueMs = nextTickMs(clock.now(), tickEveryMs)
    return clock.alarm(dueMs, () => {
      this.#detector.lag.fired(clock.now(), dueMs)
      this.#tick = this.#next()
      if (this.#coordinator !== undefined) this.#confirmAlone()
      // Timers can fire slightly early.
      if (this.#hasChanges || clock.now() - this.#beatMs >= beatEveryMs - tickEveryMs / 2) this.#beat()
      this.#check()
    })
  }

  /** A sole voter has no rounds to confirm. */
  #confirmAlone(): void {
    const { self, clock } = this.#options
    const voters = this.#voters
    if (voters.length === 1 && voters[0] === self) this.confirmed(clock.now())
  }

  /**
   * Reports changed suspicions immediately. Large clusters send at most one round per tick, because a round per
   * failed connection would be quadratic.
   */
  #check(): void {
    if (this.#updateSuspicions()) {
      const isLargeCluster = this.#view.members.length > fullMeshMembersMax
      if (isLargeCluster && this.#options.clock.now() - this.#beatMs < tickEveryMs) this.#hasChanges = true
      else this.#beat()
    }
    this.#evaluate()
  }

  /** Checks all peers and returns whether the suspicions changed. */
  #updateSuspicions(): boolean {
    return this.#detector.check(this.#options.clock.now())
  }

  #evaluate(): void {
    if (!this.lease.isValid && !this.#hearsQuorum()) this.#wasCutOff = true
    if (this.#coordinator !== undefined) this.#decideRemovals()
  }

  #beat(): void {
    const { clock, self, send } = this.#options
    this.#beatMs = clock.now()
    this.#hasChanges = false
    const sequence = ++this.#sequence
    this.lease.sent(sequence)
    const awakeMs = this.#detector.lag.awakeMs(this.#beatMs)
    const round: Omit<Heartbeat, 'heard' | 'heardMs'> = {
      type: 'beat',
      member: self,
      sequence,
      view: this.#view.view,
      lagMs: Math.round(this.#detector.lag.longestMs(this.#beatMs)),
      isActing: this.lease.isValid,
      opinions: this.opinions.slice(0, suspicionsMax),
    }
    const leader = this.#detector.peer(this.#leader ?? self)
    // The leader may not be known as a voter here yet.
    for (const peer of new Set([
      ...this.#detector.heartbeatPeers,
      ...(leader === undefined ? [] : [leader]),
    ])) {
      const heardMs = Math.max(0, Math.round(awakeMs - peer.heardMs))
      send(peer.member, { ...round, heard: peer.sequence, heardMs })
    }
  }

  #decideRemovals(): void {
    const coordinator = this.#coordinator
    if (coordinator === undefined) return
    const decision = coordinator.evaluate(this.#report())
    this.#due?.cancel()
    this.#due = undefined
    if (coordinator.dueMs < Infinity) {
      this.#due = this.#options.clock.alarm(Math.floor(coordinator.dueMs) + 1, () => this.#decideRemovals())
    }
    if (decision !== undefined) this.#options.onDecision(decision)
  }

  #report(): Report {
    const nowMs = this.#options.clock.now()
    return {
      receivedMs: nowMs,
      lagMs: Math.round(this.#detector.lag.longestMs(nowMs)),
      isActing: this.lease.isValid,
      leaderHeardMs: this.#leader === this.#options.self ? 0 : undefined,
      opinions: this.#detector.suspicions(nowMs),
    }
  }
}
