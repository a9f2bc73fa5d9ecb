// Leader discovery and redirection.
import type { RaftState } from './raft-state.ts'

/** Missed heartbeats after which a learner searches for the leader. */
const leaderTimeoutBeats = 5
const retryBeats = 3

export class LeaderDiscovery {
  readonly #state: RaftState
  /** When `tick` is to be called next. */
  dueAt: number
  #asked = 0

  constructor(state: RaftState, now: number) {
    this.#state = state
    this.dueAt = now
  }

  /** A learner without a leader polls voters and contacts in turn. */
  tick(now: number): void {
    if (now < this.dueAt) return
    const state = this.#state
    const { heartbeatMs } = state.timing
    const isHeard = now - state.heardAt <= heartbeatMs * leaderTimeoutBeats
    this.dueAt = isHeard
      ? state.heardAt + heartbeatMs * (leaderTimeoutBeats + 0.5)
      : now + heartbeatMs * retryBeats
    if (isHeard) return
    state.leader = undefined
    const others = [...state.log.voters, ...state.contacts()].filter((member) => member !== state.self)
    const to = others[this.#asked++ % Math.max(1, others.length)]
    if (to !== undefined) this.#ask(to, now)
  }

  /** Follows a leader hint. A voter needs this only if it was removed without learning of it. */
  onLeaderHint(leader: number, now: number): void {
    if (this.#state.leader === undefined && leader !== this.#state.self) this.#ask(leader, now)
  }

  #ask(to: number, now: number): void {
    const { term, log, canVote, out } = this.#state
    out.send(to, { type: 'follow', term, askedAt: now, lastIndex: log.lastIndex, canVote })
  }

  /** Redirects a peer to the leader. */
  redirect(to: number): void {
    const { leader, term, out } = this.#state
    if (leader !== undefined && leader !== to) out.send(to, { type: 'leader-is', term, leader })
  }
}
