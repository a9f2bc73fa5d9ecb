// Raft leader election, with pre-vote.
import type { VoteRequest, Vote } from './message.ts'
import type { RaftState } from './raft-state.ts'

/** A tick later than this indicates a local stall, so queued messages are processed first. */
const lagMsMax = 50

/** A round of vote requests. */
interface Round {
  readonly granted: Set<number>
  /** The write sequence that must be durable before this node's own vote counts. */
  readonly sequence: number
}

interface Ballot extends Round {
  readonly isTransfer: boolean
}

export class Election {
  readonly #state: RaftState
  /** Rule 7: the pre-vote round. */
  #pre: Round | undefined = undefined
  /** Votes of the current term. They count until the term ends, even during a later pre-vote. */
  #ballot: Ballot | undefined = undefined
  #isPostponed = false

  constructor(state: RaftState) {
    this.#state = state
  }

  get isCampaigning(): boolean {
    return this.#pre !== undefined || this.#ballot !== undefined
  }

  end(): void {
    this.#pre = undefined
    this.#ballot = undefined
    this.#isPostponed = false
  }

  /** Rule 6. Rule 10: after a local stall, postpone the election once. */
  tick(now: number): void {
    const state = this.#state
    if (!state.mayCampaign || now < state.electionAt) return
    if (now - state.electionAt > lagMsMax && !this.#isPostponed && state.log.voters.length > 1) {
      this.#isPostponed = true
      state.electionAt = now + state.timing.heartbeatMs
      return
    }
    this.#startPreVote(now)
  }

  /** Rule 25: a leadership transfer skips the pre-vote. */
  campaignNow(now: number): void {
    if (this.#state.mayCampaign) this.#campaign(now, true)
  }

  /** Rule 7: win a pre-vote before incrementing the term. */
  #startPreVote(now: number): void {
    const { term, out } = this.#state
    this.#pre = { granted: new Set(), sequence: out.sequence }
    this.#requestVotes({ term: term + 1, isPre: true, isTransfer: false }, now)
  }

  #campaign(now: number, isTransfer: boolean): void {
    const state = this.#state
    state.setTermAndVote(state.term + 1, state.self)
    this.#pre = undefined
    this.#ballot = { granted: new Set(), sequence: state.out.sequence, isTransfer }
    this.#requestVotes({ term: state.term, isPre: false, isTransfer }, now)
  }

  #requestVotes(about: Pick<VoteRequest, 'term' | 'isPre' | 'isTransfer'>, now: number): void {
    const state = this.#state
    const { lastIndex, lastTerm, voters } = state.log
    state.leader = undefined
    state.resetElection(now)
    for (const voter of voters) {
      if (voter !== state.self)
        state.out.sendWhenDurable(voter, { type: 'ask-vote', ...about, lastIndex, lastTerm })
    }
    this.persisted(now)
  }

  /** Rule 2: a candidate's own vote counts once it is durable. */
  persisted(now: number): void {
    const { self, out } = this.#state
    if (this.#ballot !== undefined && out.isDurableAt(this.#ballot.sequence)) this.#ballot.granted.add(self)
    if (this.#pre !== undefined && out.isDurableAt(this.#pre.sequence)) this.#preGranted(self, now)
  }

  onVote(from: number, { isPre, isGranted, term }: Vote, now: number): void {
    if (!isGranted) return
    if (!isPre && term === this.#state.term) this.#ballot?.granted.add(from)
    if (isPre && term === this.#state.term + 1) this.#preGranted(from, now)
  }

  /** Whether the previous leader requested this election. */
  get isLeadershipTransfer(): boolean {
    return this.#ballot?.isTransfer === true
  }

  get isElected(): boolean {
    return this.#ballot !== undefined && this.#hasQuorum(this.#ballot)
  }

  #preGranted(from: number, now: number): void {
    if (this.#pre === undefined) return
    this.#pre.granted.add(from)
    if (this.#hasQuorum(this.#pre)) this.#campaign(now, false)
  }

  #hasQuorum({ granted }: Round): boolean {
    const { voters } = this.#state.log
    return voters.filter((voter) => granted.has(voter)).length >= this.#state.quorum()
  }

  /**
   * Handles a vote request. The caller has adopted a higher term where rule 8 allows.
   * @param isQuiet rule 8: a leader's lease may still depend on this voter
   */
  onVoteRequest(from: number, ask: VoteRequest, now: number, isQuiet: boolean): void {
    const state = this.#state
    const isGranted = !isQuiet && state.canVote && this.#isUpToDate(ask) && this.#isFree(from, ask)
    if (isGranted && ask.isPre && from < state.self && this.#pre !== undefined) this.#abandonPreVote(now)
    if (isGranted && !ask.isPre) {
      state.setTermAndVote(ask.term, from)
      state.resetElection(now)
    }
    const term = isGranted ? ask.term : state.term
    const leader = isQuiet ? (state.leader ?? 0) : 0
    state.out.sendWhenDurable(from, { type: 'vote', term, isPre: ask.isPre, isGranted, leader })
  }

  /** Avoids split votes: of two pre-candidates, only the lower member number continues. */
  #abandonPreVote(now: number): void {
    this.#pre = undefined
    this.#state.resetElection(now)
  }

  /** Rule 5: a leader must have every committed entry. */
  #isUpToDate({ lastTerm, lastIndex }: VoteRequest): boolean {
    const { log } = this.#state
    // Rule 41: a voter with an empty log has lost it, and cannot tell what was committed.
    if (log.lastIndex === 0) return false
    return lastTerm > log.lastTerm || (lastTerm === log.lastTerm && lastIndex >= log.lastIndex)
  }

  #isFree(from: number, ask: VoteRequest): boolean {
    const { term, vote } = this.#state
    if (ask.isPre) return ask.term > term
    return ask.term === term && (vote === 0 || vote === from)
  }
}
