// The Raft leader's state and behaviour for one term.
import { nextTickMs } from '../../time/next-tick.ts'
import { encodeVoters, entryBytes, newEntry } from './entry.ts'
import { leaseEnd, quorumTime } from './leader-lease.ts'
import { Progress } from './progress.ts'
import { ReadIndex } from './read-index.ts'
import { LogReplicator } from './log-replicator.ts'
import { changedVoters, decodeChange } from './voter-change.ts'
import type { AppendResponse, ChunkResponse, Follow, Refusal } from './message.ts'
import type { Entry, Proposal } from './entry.ts'
import type { RaftState } from './raft-state.ts'

/** Limit on uncommitted bytes; further proposals are rejected. */
export const undecidedBytesMax = 16_777_216
/** Learners that one leader replicates to. */
export const followersMax = 1_024
/** Voter heartbeats per learner heartbeat. */
const learnerBeats = 2
/** Heartbeats after which an unresponsive learner is dropped. */
const learnerTimeoutBeats = 50
/** A transfer holds proposals back, so it allows for no slower link than this. */
const longestRoundTripMs = 6_000

export class Leader {
  readonly #state: RaftState
  readonly #members = new Map<number, Progress>()
  readonly #replicator: LogReplicator
  readonly #readIndex = new ReadIndex()
  /** Index of this term's no-op entry. */
  readonly #startIndex: number
  #heartbeatAt: number
  #transfer: { readonly to: number; readonly until: number; isAsked: boolean } | undefined
  /** Rule 26: a transfer target may campaign at any later time, which voids the lease. */
  #isLeaseGone = false
  /** Rule 17 or 30: the leader must step down. */
  mustStepDown = false

  constructor(state: RaftState, now: number) {
    this.#state = state
    this.#replicator = new LogReplicator(state)
    this.#startIndex = state.log.lastIndex + 1
    this.#heartbeatAt = now
    for (const voter of state.log.voters) this.#add(voter, this.#startIndex, now)
    const start: Proposal = { kind: 'start', member: 0, counter: 0, settled: 0, data: new Uint8Array(0) }
    state.append([newEntry(this.#startIndex, state.term, start)])
  }

  get isStarted(): boolean {
    return this.#state.commit >= this.#startIndex
  }

  deadline(): number {
    return Math.min(this.#heartbeatAt, this.#transfer?.until ?? Infinity)
  }

  /** The latest send time that a quorum has acknowledged. */
  quorumAt(now: number): number {
    const { log, self } = this.#state
    return quorumTime(log.voters, self, now, (voter) => this.#members.get(voter)?.answeredAt ?? -Infinity)
  }

  /** Rule 14. */
  hasLease(now: number): boolean {
    if (this.#isLeaseGone || !this.isStarted) return false
    return now < leaseEnd(this.quorumAt(now), this.#state.timing)
  }

  tick(now: number): void {
    if (this.#transfer !== undefined && now >= this.#transfer.until) this.#transfer = undefined
    if (now >= this.#heartbeatAt) this.#beat(now)
    this.#checkQuorum(now)
  }

  #beat(now: number): void {
    const { heartbeatMs } = this.#state.timing
    this.#heartbeatAt = nextTickMs(now, heartbeatMs)
    for (const progress of this.#members.values()) {
      const isVoter = this.#isVoter(progress.member)
      if (!isVoter && now - progress.heardAt > heartbeatMs * learnerTimeoutBeats)
        this.#members.delete(progress.member)
      else if (isVoter || now >= progress.heartbeatAt) this.#heartbeat(progress, now)
    }
  }

  #heartbeat(progress: Progress, now: number): void {
    progress.heartbeatAt = now + this.#state.timing.heartbeatMs * (learnerBeats - 0.5)
    this.#replicator.hasLease = this.hasLease(now)
    this.#replicator.heartbeat(progress, now)
  }

  /** Rule 17: without a quorum the leader cannot commit and may have been replaced. */
  #checkQuorum(now: number): void {
    const { log, self, timing } = this.#state
    const heardAt = quorumTime(log.voters, self, now, (voter) => this.#members.get(voter)?.heardAt ?? now)
    if (now - heardAt > timing.electionMaxMs) this.mustStepDown = true
  }

  propose(proposals: readonly Proposal[]): void {
    const { log, commit, term } = this.#state
    // Rule 25: new entries would delay the transfer.
    if (this.#transfer !== undefined) return
    const entries: Entry[] = []
    let bytes = log.bytesAfter(commit)
    for (const proposal of proposals) {
      if (proposal.kind !== 'command') {
        this.#state.append(entries.splice(0))
        this.#change(proposal)
        continue
      }
      bytes += entryBytes(proposal)
      if (bytes > undecidedBytesMax) this.#refuse(proposal, 'full')
      else entries.push(newEntry(log.lastIndex + entries.length + 1, term, proposal))
    }
    this.#state.append(entries)
  }

  /** Rules 27 to 30. */
  #change(proposal: Proposal): void {
    const { log, commit, term } = this.#state
    const change = proposal.kind === 'voters' ? decodeChange(proposal.data) : undefined
    if (change === undefined) return
    // A retry of the change in progress.
    const last = log.entry(log.votersIndex)
    if (last?.member === proposal.member && last.counter === proposal.counter) return
    const progress = 'add' in change ? this.#members.get(change.add) : undefined
    // Rule 41: a node with an empty log could not vote.
    const follower = progress && {
      behind: progress.match === 0 ? Infinity : log.lastIndex - progress.match,
      canVote: progress.canVote,
    }
    const isDecided = log.votersIndex <= commit
    const voters = changedVoters(change, {
      voters: log.voters,
      isDecided,
      isStarted: this.isStarted,
      follower,
    })
    if (typeof voters === 'string') return this.#refuse(proposal, voters)
    this.#state.append([newEntry(log.lastIndex + 1, term, { ...proposal, data: encodeVoters(voters) })])
  }

  #refuse({ member, counter }: Proposal, why: Refusal): void {
    this.#state.out.send(member, { type: 'refused', counter, why })
  }

  read(from: number, id: number, now: number): void {
    this.#readIndex.ask(from, id)
    this.#answerReads(now)
  }

  appended(from: number, answer: AppendResponse, now: number): void {
    const progress = this.#recordResponse(from, answer, now)
    if (progress === undefined) return
    progress.canVote = answer.canVote
    this.#replicator.appended(progress, answer)
    this.#tryTransfer()
    this.advanceCommit(now)
  }

  chunked(from: number, answer: ChunkResponse, now: number): void {
    const progress = this.#recordResponse(from, answer, now)
    if (progress !== undefined) this.#replicator.chunked(progress, answer, now)
  }

  #recordResponse(from: number, answer: AppendResponse | ChunkResponse, now: number): Progress | undefined {
    const progress = this.#members.get(from)
    // Ignore rounds that this leader has not sent.
    if (progress === undefined || answer.round > this.#replicator.round) return undefined
    progress.answered(now, answer)
    return progress
  }

  /** Handles a learner's request for replication. */
  follow(from: number, ask: Follow, now: number): void {
    const next = Math.min(this.#state.log.lastIndex, ask.lastIndex) + 1
    const progress = this.#members.get(from) ?? this.#add(from, next, now)
    if (progress === undefined) return
    progress.heardAt = now
    progress.askedAt = ask.askedAt
    progress.canVote = ask.canVote
    this.#heartbeat(progress, now)
  }

  #add(member: number, next: number, now: number): Progress | undefined {
    if (member === this.#state.self) return undefined
    if (this.#members.size >= followersMax && !this.#isVoter(member)) return undefined
    const progress = new Progress(member, next, now)
    this.#members.set(member, progress)
    return progress
  }

  #isVoter(member: number): boolean {
    return this.#state.log.voters.includes(member)
  }

  /** Rules 11 to 13. */
  advanceCommit(now: number): void {
    const { log, self } = this.#state
    const matches = log.voters
      .map((voter) => (voter === self ? log.stable : (this.#members.get(voter)?.match ?? 0)))
      .toSorted((a, b) => b - a)
    const index = matches[this.#state.quorum() - 1] ?? 0
    if (log.term(index) === this.#state.term) this.#state.commitTo(index)
    this.#answerReads(now)
  }

  #answerReads(now: number): void {
    if (this.#readIndex.count === 0) return
    const { log, self, commit, out } = this.#state
    const nextRound = this.#replicator.round + 1
    const roundOf = (voter: number): number => this.#members.get(voter)?.answeredRound ?? 0
    const answers = this.#readIndex.answers({
      commit,
      isStarted: this.isStarted,
      hasLease: this.hasLease(now),
      nextRound,
      quorumRound: quorumTime(log.voters, self, nextRound, roundOf),
    })
    for (const { to, id, index } of answers) out.send(to, { type: 'index-is', id, index })
  }

  /** Sends pending entries to all followers; called once per batch of input. */
  flush(now: number): void {
    const { log, commit } = this.#state
    this.#replicator.hasLease = this.hasLease(now)
    for (const progress of this.#members.values()) {
      const isVoter = this.#isVoter(progress.member)
      if (isVoter && this.#readIndex.needsRound) this.#replicator.heartbeat(progress, now)
      // Rule 24: learners get only committed entries, so one message suffices.
      this.#replicator.send(progress, isVoter ? log.lastIndex : commit, now)
    }
    this.#readIndex.needsRound = false
    const isOut = !log.voters.includes(this.#state.self) && log.votersIndex <= commit
    if (isOut) this.#leave()
  }

  /** Rule 30: a leader that removed itself transfers to the most up-to-date voter. */
  #leave(): void {
    this.mustStepDown = true
    const { transferTarget: successor } = this
    if (successor !== undefined) this.#state.out.send(successor, { type: 'lead', term: this.#state.term })
  }

  /** Rule 25. */
  transfer(to: number, now: number): void {
    if (to === this.#state.self || !this.#isVoter(to) || this.#transfer !== undefined) return
    // The target must first confirm the entries that are on their way to it.
    const { heardAt = 0, answeredAt = 0 } = this.#members.get(to) ?? {}
    const roundTripMs = Number.isFinite(answeredAt) ? Math.min(heardAt - answeredAt, longestRoundTripMs) : 0
    this.#transfer = { to, until: now + this.#state.timing.electionMinMs + roundTripMs, isAsked: false }
    this.#isLeaseGone = true
    this.#tryTransfer()
  }

  #tryTransfer(): void {
    const transfer = this.#transfer
    if (transfer === undefined || transfer.isAsked) return
    if ((this.#members.get(transfer.to)?.match ?? 0) < this.#state.log.lastIndex) return
    transfer.isAsked = true
    this.#state.out.send(transfer.to, { type: 'lead', term: this.#state.term })
  }

  /** The other voter with the highest match index. */
  get transferTarget(): number | undefined {
    const voters = [...this.#members.values()].filter(({ member }) => this.#isVoter(member))
    return voters.toSorted((a, b) => b.match - a.match)[0]?.member
  }
}
