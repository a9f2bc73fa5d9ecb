// The Raft core: a deterministic state machine without I/O.
import { invariant } from '../../base/invariant.ts'
import { Election } from './election.ts'
import { Follower } from './follower.ts'
import { Leader } from './leader.ts'
import { RaftState } from './raft-state.ts'
import { LeaderDiscovery } from './leader-discovery.ts'
import { clockDriftMax } from './leader-lease.ts'
import type { CouncilRole } from '../council/council.ts'
import type { VoteRequest, FromLeader, Message, Vote } from './message.ts'
import type { Output } from './outbox.ts'
import type { Proposal } from './entry.ts'
import type { RaftStart } from './raft-state.ts'
import type { Snapshot } from './snapshot.ts'

/** Minimum interval between step-downs for a learner's higher term; each one forces an election. */
export const yieldEveryMs = 60_000

/**
 * Callers pass in the time, collect messages and writes with `take`, and report durable writes with `persisted`.
 * Rule numbers refer to docs/internals/council.md.
 */
export class Raft {
  readonly #state: RaftState
  readonly #election: Election
  readonly #follower: Follower
  readonly #discovery: LeaderDiscovery
  #leader: Leader | undefined
  #soleSince = Infinity
  #ledUntil = -Infinity
  #yieldsAt = -Infinity

  constructor(start: RaftStart) {
    this.#state = new RaftState(start)
    this.#election = new Election(this.#state)
    this.#follower = new Follower(this.#state)
    this.#discovery = new LeaderDiscovery(this.#state, start.now)
    // A sole voter can campaign at once: no other leader's lease depends on it.
    if (this.#state.isVoter && this.#state.log.voters.length === 1) this.#state.electionAt = start.now
  }

  get role(): CouncilRole {
    if (this.#leader !== undefined) return 'leader'
    if (this.#election.isCampaigning) return 'candidate'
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
  get transferTarget(): number | undefined {
    return this.#leader?.transferTarget
  }
  get snapshotsTaken(): number {
    return this.#follower.snapshotsTaken
  }

  /** Whether this node holds the leader lease. */
  hasLease(now: number): boolean {
    return this.#leader?.hasLease(now) === true
  }

  contactAt(now: number): number {
    const contact = this.#leader === undefined ? this.#state.contactAt : this.#leader.quorumAt(now)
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
    if (this.#leader !== undefined) return this.#leader.deadline()
    return this.#state.mayCampaign ? this.#state.electionAt : this.#discovery.dueAt
  }

  tick(now: number): void {
    if (this.#leader !== undefined) {
      this.#leader.tick(now)
      if (this.#leader.mustStepDown) this.#stepDown(now)
      return
    }
    if (!this.#state.mayCampaign) return this.#discovery.tick(now)
    this.#election.tick(now)
    this.#checkElected(now)
  }

  receive(from: number, message: Message, now: number): void {
    switch (message.type) {
      case 'ask-vote':
        return this.#onVoteRequest(from, message, now)
      case 'vote':
        return this.#onVote(from, message, now)
      case 'append':
      case 'chunk':
        if (!this.#acceptLeader(from, message, now)) return
        if (message.type === 'append') return this.#follower.append(from, message, now)
        return this.#follower.chunk(from, message, now)
      case 'appended':
      case 'chunked':
        if (message.term > this.#state.term) return this.#adoptTerm(message.term, now)
        if (message.term < this.#state.term) return
        if (message.type === 'appended') this.#leader?.appended(from, message, now)
        else this.#leader?.chunked(from, message, now)
        return
      case 'follow':
        if (this.#leader === undefined) return this.#discovery.redirect(from)
        if (message.term > this.#state.term && now >= this.#yieldsAt) return this.#yield(message.term, now)
        return this.#leader.follow(from, message, now)
      case 'leader-is':
        return this.#discovery.onLeaderHint(message.leader, now)
      case 'propose':
        if (this.#leader === undefined) return this.#discovery.redirect(from)
        return this.#leader.propose(message.proposals.filter(({ member }) => member === from))
      case 'ask-index':
        if (this.#leader === undefined) return this.#discovery.redirect(from)
        return this.#leader.read(from, message.id, now)
      case 'lead':
        if (message.term !== this.#state.term || from !== this.#state.leader) return
        this.#election.campaignNow(now)
        return this.#checkElected(now)
      case 'refused':
      case 'index-is':
        // The driver handles these responses.
        return
    }
  }

  /** Rule 8: while a leader's lease may depend on this voter, neither grant a vote nor adopt the term. */
  #onVoteRequest(from: number, ask: VoteRequest, now: number): void {
    const state = this.#state
    const isQuiet = !ask.isTransfer && (state.hasRecentLeader(now) || now < state.quietUntil)
    if (!isQuiet && !ask.isPre && ask.term > state.term) this.#adoptTerm(ask.term, now)
    this.#election.onVoteRequest(from, ask, now, isQuiet)
  }

  #onVote(from: number, vote: Vote, now: number): void {
    if (vote.term > this.#state.term && !(vote.isPre && vote.isGranted))
      return this.#adoptTerm(vote.term, now)
    if (vote.leader !== 0) this.#discovery.onLeaderHint(vote.leader, now)
    if (!this.#election.isCampaigning) return
    this.#election.onVote(from, vote, now)
    this.#checkElected(now)
  }

  /** @returns whether the message is from the current leader */
  #acceptLeader(from: number, message: FromLeader, now: number): boolean {
    const state = this.#state
    const { term } = message
    if (term < state.term) {
      this.#tellTerm(from, message, now)
      return false
    }
    if (term > state.term) this.#adoptTerm(term, now)
    // A non-voter's false claim to lead must not trip the invariants below and stop this node.
    const isOther = this.#leader !== undefined || (state.leader !== undefined && state.leader !== from)
    if (term === state.term && isOther && !state.log.voters.includes(from)) return false
    // Rule 11: election safety.
    invariant(this.#leader === undefined, 'A leader received a message from another leader of its own term')
    invariant(state.leader === undefined || state.leader === from, 'A term has two leaders')
    state.leader = from
    state.heardAt = now
    state.resetElection(now)
    this.#election.end()
    // An echo older than startup comes from a previous incarnation's clock.
    const isOurs = message.echo >= state.startedAt && message.echo <= now
    if (message.hasLease && isOurs) state.contactAt = Math.max(state.contactAt, message.echo)
    return true
  }

  /** Tells a stale leader the current term. */
  #tellTerm(to: number, { round, sentAt }: FromLeader, now: number): void {
    const { term, canVote, out } = this.#state
    const head = { type: 'appended', term, round, sentAt, askedAt: now } as const
    out.sendWhenDurable(to, { ...head, isMatch: false, index: 0, hintTerm: 0, prevIndex: 0, canVote })
  }

  /** A former voter may have a higher term, and cannot follow until the cluster reaches it. */
  #yield(term: number, now: number): void {
    this.#yieldsAt = now + yieldEveryMs
    this.#adoptTerm(term, now)
  }

  #checkElected(now: number): void {
    if (!this.#election.isElected) return
    const { electionMinMs } = this.#state.timing
    const quietSince = this.#election.isLeadershipTransfer ? now : now - electionMinMs * (1 - clockDriftMax)
    // This node's own vote had no quiet period: it may have led until just now, or until its restart.
    this.#soleSince = Math.max(quietSince, this.#ledUntil, this.#state.startedAt)
    this.#election.end()
    this.#state.leader = this.#state.self
    this.#leader = new Leader(this.#state, now)
    this.#leader.advanceCommit(now)
  }

  /** Rule 1. */
  #adoptTerm(term: number, now: number): void {
    this.#state.setTermAndVote(term, 0)
    this.#stepDown(now)
  }

  #stepDown(now: number): void {
    if (this.#leader !== undefined) {
      this.contactAt(now)
      this.#state.resetElection(now)
      this.#discovery.dueAt = now
      this.#ledUntil = now
      // Having been leader counts as leader contact; see `soleSince`.
      this.#state.quietUntil = Math.max(this.#state.quietUntil, now + this.#state.timing.electionMinMs)
    }
    this.#soleSince = Infinity
    this.#leader = undefined
    this.#state.leader = undefined
    this.#election.end()
  }

  propose(proposals: readonly Proposal[]): void {
    this.#leader?.propose(proposals)
  }

  read(id: number, now: number): void {
    this.#leader?.read(this.#state.self, id, now)
  }

  transfer(to: number, now: number): void {
    this.#leader?.transfer(to, now)
  }

  /** Reports that all writes up to `sequence` are durable. */
  persisted(sequence: number, now: number): void {
    this.#state.out.persisted(sequence, this.#state.log)
    this.#election.persisted(now)
    this.#checkElected(now)
    this.#leader?.advanceCommit(now)
  }

  /** Compacts the log with a snapshot of the applied state. */
  compact(snapshot: Snapshot): void {
    this.#state.compact(snapshot)
  }

  /** Returns the pending output; call after each batch of input. */
  take(now: number): Output {
    this.#leader?.flush(now)
    if (this.#leader?.mustStepDown === true) this.#stepDown(now)
    return this.#state.out.take()
  }
}
