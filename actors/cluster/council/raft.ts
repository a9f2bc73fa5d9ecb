// The Raft core: a deterministic state machine without I/O.
import { invariant } from '../../../runtime/invariant.ts'
import { Electing } from './electing.ts'
import { Following } from './following.ts'
import { Leading } from './leading.ts'
import { RaftState } from './raft-state.ts'
import { Seeking } from './seeking.ts'
import { clockDriftMax } from './lease.ts'
import type { CouncilRole } from './council.ts'
import type { AskVote, FromLeader, Message, Vote } from './message.ts'
import type { Output } from './outbox.ts'
import type { Proposal } from './entry.ts'
import type { RaftStart } from './raft-state.ts'
import type { Snapshot } from './snapshot.ts'

/** Minimum interval between step-downs for a learner's higher term; each one forces an election. */
export const yieldEveryMs = 60_000

/**
 * Callers pass in the time, collect messages and writes with `take`, and report durable writes with `persisted`.
 * Rule numbers refer to docs/council.md.
 */
export class Raft {
  readonly #state: RaftState
  readonly #electing: Electing
  readonly #following: Following
  readonly #seeking: Seeking
  #leading: Leading | undefined
  #soleSince = Infinity
  #ledUntil = -Infinity
  #yieldsAt = -Infinity
  #snapshotsSent = 0

  constructor(start: RaftStart) {
    this.#state = new RaftState(start)
    this.#electing = new Electing(this.#state)
    this.#following = new Following(this.#state)
    this.#seeking = new Seeking(this.#state, start.now)
    // A sole voter can campaign at once: no other leader's lease depends on it.
    if (this.#state.isVoter && this.#state.log.voters.length === 1) this.#state.electionAt = start.now
  }

  get role(): CouncilRole {
    if (this.#leading !== undefined) return 'leader'
    if (this.#electing.isStanding) return 'candidate'
    return this.#state.isVoter ? 'follower' : 'learner'
  }
  get term(): number {
    return this.#state.term
  }
  get leader(): number | undefined {
    return this.#state.leader
  }
  get voters(): readonly number[] {
    return this.#state.log.voters
  }
  get commit(): number {
    return this.#state.commit
  }
  get state(): RaftState {
    return this.#state
  }
  get heir(): number | undefined {
    return this.#leading?.heir
  }
  get counts(): {
    readonly elections: number
    readonly snapshotsSent: number
    readonly snapshotsTaken: number
  } {
    const snapshotsSent = this.#snapshotsSent + (this.#leading?.counts.snapshotsSent ?? 0)
    return { elections: this.#electing.count, snapshotsSent, snapshotsTaken: this.#following.snapshotsTaken }
  }

  /** Whether this node holds the leader lease. */
  hasLease(now: number): boolean {
    return this.#leading?.hasLease(now) === true
  }

  contactAt(now: number): number {
    const contact = this.#leading === undefined ? this.#state.contactAt : this.#leading.quorumAt(now)
    this.#state.contactAt = Math.max(contact, this.#state.contactAt)
    return this.#state.contactAt
  }

  /**
   * On a leader, the time after which no other leader had a quorum. Its voters neither followed nor were a leader
   * for `electionMinMs` before the election, and every quorum includes one of them. After a transfer, the previous
   * leader may have led until the election.
   */
  get soleSince(): number {
    return this.#soleSince
  }

  /** When `tick` is to be called next. */
  deadline(): number {
    if (this.#leading !== undefined) return this.#leading.deadline()
    return this.#state.mayStand ? this.#state.electionAt : this.#seeking.dueAt
  }

  tick(now: number): void {
    if (this.#leading !== undefined) {
      this.#leading.tick(now)
      if (this.#leading.isOver) this.#stepDown(now)
      return
    }
    if (!this.#state.mayStand) return this.#seeking.tick(now)
    this.#electing.tick(now)
    this.#checkElected(now)
  }

  receive(from: number, message: Message, now: number): void {
    switch (message.type) {
      case 'ask-vote':
        return this.#askedVote(from, message, now)
      case 'vote':
        return this.#voted(from, message, now)
      case 'append':
      case 'chunk':
        if (!this.#hearLeader(from, message, now)) return
        if (message.type === 'append') return this.#following.append(from, message, now)
        return this.#following.chunk(from, message, now)
      case 'appended':
      case 'chunked':
        if (message.term > this.#state.term) return this.#rise(message.term, now)
        if (message.term < this.#state.term) return
        if (message.type === 'appended') this.#leading?.appended(from, message, now)
        else this.#leading?.chunked(from, message, now)
        return
      case 'follow':
        if (this.#leading === undefined) return this.#seeking.pointOut(from)
        if (message.term > this.#state.term && now >= this.#yieldsAt) return this.#yield(message.term, now)
        return this.#leading.follow(from, message, now)
      case 'leader-is':
        return this.#seeking.heardOf(message.leader, now)
      case 'propose':
        if (this.#leading === undefined) return this.#seeking.pointOut(from)
        return this.#leading.propose(message.proposals.filter(({ member }) => member === from))
      case 'ask-index':
        if (this.#leading === undefined) return this.#seeking.pointOut(from)
        return this.#leading.read(from, message.id, now)
      case 'lead':
        if (message.term !== this.#state.term || from !== this.#state.leader) return
        this.#electing.standAtOnce(now)
        return this.#checkElected(now)
      case 'refused':
      case 'index-is':
        // The driver handles these responses.
        return
    }
  }

  /** Rule 8: while a leader's lease may depend on this voter, neither grant a vote nor adopt the term. */
  #askedVote(from: number, ask: AskVote, now: number): void {
    const state = this.#state
    const isQuiet = !ask.isTransfer && (state.isLed(now) || now < state.quietUntil)
    if (!isQuiet && !ask.isPre && ask.term > state.term) this.#rise(ask.term, now)
    this.#electing.asked(from, ask, now, isQuiet)
  }

  #voted(from: number, vote: Vote, now: number): void {
    if (vote.term > this.#state.term && !(vote.isPre && vote.isGranted)) return this.#rise(vote.term, now)
    if (vote.leader !== 0) this.#seeking.heardOf(vote.leader, now)
    if (!this.#electing.isStanding) return
    this.#electing.voted(from, vote, now)
    this.#checkElected(now)
  }

  /** @returns whether the message is from the current leader */
  #hearLeader(from: number, message: FromLeader, now: number): boolean {
    const state = this.#state
    const { term } = message
    if (term < state.term) {
      this.#tellTerm(from, message, now)
      return false
    }
    if (term > state.term) this.#rise(term, now)
    // A non-voter's false claim to lead must not trip the invariants below and stop this node.
    const isOther = this.#leading !== undefined || (state.leader !== undefined && state.leader !== from)
    if (term === state.term && isOther && !state.log.voters.includes(from)) return false
    // Rule 11: election safety.
    invariant(this.#leading === undefined, 'A leader received a message from another leader of its own term')
    invariant(state.leader === undefined || state.leader === from, 'A term has two leaders')
    state.leader = from
    state.heardAt = now
    state.resetElection(now)
    this.#electing.end()
    // An echo older than startup comes from a previous incarnation's clock.
    const isOurs = message.echo >= state.startedAt && message.echo <= now
    if (message.hasLease && isOurs) state.contactAt = Math.max(state.contactAt, message.echo)
    return true
  }

  /** Tells a stale leader the current term. */
  #tellTerm(to: number, { round, sentAt }: FromLeader, now: number): void {
    const { term, canVote, out } = this.#state
    const head = { type: 'appended', term, round, sentAt, askedAt: now } as const
    out.sendSafe(to, { ...head, isMatch: false, index: 0, hintTerm: 0, prevIndex: 0, canVote })
  }

  /** A former voter may have a higher term, and cannot follow until the cluster reaches it. */
  #yield(term: number, now: number): void {
    this.#yieldsAt = now + yieldEveryMs
    this.#rise(term, now)
  }

  #checkElected(now: number): void {
    if (!this.#electing.isElected) return
    const { electionMinMs } = this.#state.timing
    const quietSince = this.#electing.isByOrder ? now : now - electionMinMs * (1 - clockDriftMax)
    // This node's own vote had no quiet period: it may have led until just now, or until its restart.
    this.#soleSince = Math.max(quietSince, this.#ledUntil, this.#state.startedAt)
    this.#electing.end()
    this.#state.leader = this.#state.self
    this.#leading = new Leading(this.#state, now)
    this.#leading.decide(now)
  }

  /** Rule 1. */
  #rise(term: number, now: number): void {
    this.#state.promise(term, 0)
    this.#stepDown(now)
  }

  #stepDown(now: number): void {
    if (this.#leading !== undefined) {
      this.#snapshotsSent += this.#leading.counts.snapshotsSent
      this.contactAt(now)
      this.#state.resetElection(now)
      this.#seeking.dueAt = now
      this.#ledUntil = now
      // Having been leader counts as leader contact; see `soleSince`.
      this.#state.quietUntil = Math.max(this.#state.quietUntil, now + this.#state.timing.electionMinMs)
    }
    this.#soleSince = Infinity
    this.#leading = undefined
    this.#state.leader = undefined
    this.#electing.end()
  }

  propose(proposals: readonly Proposal[]): void {
    this.#leading?.propose(proposals)
  }

  read(id: number, now: number): void {
    this.#leading?.read(this.#state.self, id, now)
  }

  transfer(to: number, now: number): void {
    this.#leading?.transfer(to, now)
  }

  /** Reports that all writes up to `sequence` are durable. */
  persisted(sequence: number, now: number): void {
    this.#state.out.persisted(sequence, this.#state.log)
    this.#electing.persisted(now)
    this.#checkElected(now)
    this.#leading?.decide(now)
  }

  /** Compacts the log with a snapshot of the applied state. */
  compact(snapshot: Snapshot): void {
    this.#state.compact(snapshot)
  }

  /** Returns the pending output; call after each batch of input. */
  take(now: number): Output {
    this.#leading?.flush(now)
    if (this.#leading?.isOver === true) this.#stepDown(now)
    return this.#state.out.take()
  }
}
