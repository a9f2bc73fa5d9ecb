// The leader lease: the period in which no other leader can be elected.
import { quorumOf } from './raft-state.ts'
import type { CouncilTiming } from '../council/council.ts'

/** Tolerated relative clock drift; real clocks drift by less than 0.001. */
export const clockDriftMax = 0.1

/** The latest time that a quorum has reached, using `now` for the leader. */
export function quorumTime(
  voters: readonly number[],
  self: number,
  now: number,
  timeOf: (voter: number) => number,
): number {
  const times = voters.map((voter) => (voter === self ? now : timeOf(voter))).toSorted((a, b) => b - a)
  return times[quorumOf(voters) - 1] ?? -Infinity
}

/**
 * Rule 14: a voter grants no vote for `electionMinMs` after receiving a message. Receipt cannot precede sending, so
 * the lease runs from the send time, less an allowance for drift.
 */
export function leaseEnd(quorumSentAt: number, timing: CouncilTiming): number {
  return quorumSentAt + timing.electionMinMs * (1 - clockDriftMax)
}
