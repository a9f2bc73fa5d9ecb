// Counts votes and applies the voting rules, in integer arithmetic.
import type { Outcome, Subject, Tally, Vote } from './types.ts'

export function countVotes(eligible: number, ballots: readonly Vote[]): Tally {
  const tally = { eligible, cast: ballots.length, yes: 0, no: 0, abstain: 0 }
  for (const { choice, votes } of ballots) tally[choice] += votes
  return tally
}

/** The credits that a ballot costs in a quadratic vote. */
export function costOf({ choice, votes }: Vote): number {
  return choice === 'abstain' ? 0 : votes * votes
}

/** Before the deadline, a vote closes only if the missing ballots cannot change whether it passes. */
export function applyRule(
  { rule, quorumPercent }: Pick<Subject, 'rule' | 'quorumPercent'>,
  { eligible, cast, yes, no }: Tally,
  isPastDeadline: boolean,
): Omit<Outcome, 'contracts'> {
  const hasQuorum = cast * 100 >= quorumPercent * eligible
  const missing = isPastDeadline ? 0 : eligible - cast
  if (isPastDeadline && !hasQuorum)
    return {
      status: 'expired',
      reason: `${cast} of ${eligible} voted, below the quorum of ${quorumPercent}%`,
    }
  if (rule === 'quadratic') {
    const reason = `${yes} for and ${no} against`
    if (missing > 0) return { status: 'open', reason }
    return { status: yes > no ? 'passed' : 'rejected', reason }
  }
  const isEnough = (count: number) => (rule === 'majority' ? count * 2 > eligible : count * 3 >= eligible * 2)
  const reason = `${yes} of ${eligible} voted yes`
  if (isEnough(yes) && hasQuorum) return { status: 'passed', reason }
  return { status: isEnough(yes + missing) ? 'open' : 'rejected', reason }
}
