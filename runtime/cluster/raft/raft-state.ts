// Raft state shared by all roles. Term, vote, log and commit index change only here.
import { invariant } from '../../base/invariant.ts'
import { Outbox } from './outbox.ts'
import type { CouncilTiming } from '../council/council.ts'
import type { Entry } from './entry.ts'
import type { Random } from '../../contracts/random.ts'
import type { RaftLog } from './raft-log.ts'
import type { Snapshot } from './snapshot.ts'

/** A node's initial state. */
export interface RaftStart {
  readonly self: number
  readonly term: number
  /** The candidate voted for in this term, or 0. */
  readonly vote: number
  readonly log: RaftLog
  /** Whether the node has durable storage. */
  readonly canVote: boolean
  readonly timing: CouncilTiming
  readonly random: Random
  readonly contacts: () => readonly number[]
  readonly now: number
}

export class RaftState {
  readonly self: number
  readonly canVote: boolean
  readonly timing: CouncilTiming
  readonly contacts: () => readonly number[]
  readonly log: RaftLog
  readonly out: Outbox
  readonly #random: Random
  #term: number
  #vote: number
  #commit: number
  leader: number | undefined
  /** Time of the last message from this term's leader. */
  heardAt: number = -Infinity
  /** Rule 9: grant no vote until then, since a leader lease from before the restart may still be valid. */
  quietUntil: number
  readonly startedAt: number
  electionAt: number = Infinity
  contactAt: number = -Infinity

  constructor(start: RaftStart) {
    this.self = start.self
    this.canVote = start.canVote
    this.timing = start.timing
    this.contacts = start.contacts
    this.log = start.log
    this.out = new Outbox()
    this.#random = start.random
    this.#term = start.term
    this.#vote = start.vote
    this.#commit = start.log.snapshot?.index ?? 0
    this.quietUntil = start.term > 0 ? start.now + start.timing.electionMinMs : start.now
    this.startedAt = start.now
    this.resetElection(start.now)
  }

  get term(): number {
    return this.#term
  }
  get vote(): number {
    return this.#vote
  }
  get commit(): number {
    return this.#commit
  }
  get isVoter(): boolean {
    return this.canVote && this.log.voters.includes(this.self)
  }

  /**
   * Rule 31: a voter removed by an uncommitted entry may be the only node with that entry, and so the only
   * electable one.
   */
  get mayCampaign(): boolean {
    const { log } = this
    if (!this.canVote || this.isVoter || log.votersIndex <= this.#commit) return this.isVoter
    return log.votersAt(log.votersIndex - 1).includes(this.self)
  }

  /** Whether this node is the leader, or a leader's lease may depend on it. */
  hasRecentLeader(now: number): boolean {
    return this.leader === this.self || now - this.heardAt < this.timing.electionMinMs
  }

  quorum(): number {
    return quorumOf(this.log.voters)
  }

  /** Rule 1: terms never decrease, and a node votes once per term. */
  setTermAndVote(term: number, vote: number): void {
    invariant(term >= this.#term, 'A node was about to go back to an earlier term')
    const isKept = term > this.#term || this.#vote === 0 || this.#vote === vote
    invariant(isKept, 'A node was about to vote for two candidates in one term')
    if (term === this.#term && vote === this.#vote) return
    this.#term = term
    this.#vote = vote
    this.out.write({ kind: 'vote', term, vote })
  }

  append(entries: readonly Entry[]): void {
    if (entries.length === 0) return
    for (const entry of entries) this.log.append(entry)
    this.out.write({ kind: 'entries', entries })
    this.out.mark(this.log)
  }

  /** Rule 22: committed entries are never truncated. The next append truncates the stored log. */
  truncate(from: number): void {
    invariant(from > this.#commit, 'A leader tried to replace a committed entry')
    this.log.truncate(from)
    this.out.forgetMarks(from)
  }

  commitTo(index: number): void {
    if (index <= this.#commit) return
    invariant(index <= this.log.lastIndex, 'The commit index is past the end of the log')
    this.#commit = index
  }

  /** Rule 34. */
  compact(snapshot: Snapshot): void {
    invariant(snapshot.index <= this.#commit, 'A snapshot includes uncommitted entries')
    this.log.compact(snapshot)
    this.#writeAll()
  }

  install(snapshot: Snapshot): void {
    invariant(snapshot.index > this.#commit, 'An installed snapshot is not ahead of the commit index')
    this.log.install(snapshot)
    this.#commit = snapshot.index
    this.out.install(snapshot)
    this.#writeAll()
  }

  /** Rule 6: randomized each time to make split votes rare. */
  resetElection(now: number): void {
    const { electionMinMs, electionMaxMs } = this.timing
    this.electionAt = now + electionMinMs + this.#random.next() * (electionMaxMs - electionMinMs)
  }

  #writeAll(): void {
    this.out.write({
      kind: 'generation',
      term: this.#term,
      vote: this.#vote,
      snapshot: this.log.snapshot,
      base: this.log.base,
      entries: [...this.log.entries],
    })
    this.out.mark(this.log)
  }
}

/** More than half. */
export function quorumOf(voters: readonly number[]): number {
  return Math.floor(voters.length / 2) + 1
}
