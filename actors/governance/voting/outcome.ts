// The outcome of a vote as a deterministic function of its terms and ballots.
import { applyRule, countVotes } from './tally.ts'
import { runContract } from './scripts.ts'
import type { ContractResult, Outcome, Terms, Vote } from './types.ts'

/** Contracts run when the rule is met. An unsatisfied one keeps the vote open while ballots are missing. */
export async function decide(
  terms: Terms,
  ballots: readonly Vote[],
  isPastDeadline: boolean,
): Promise<Outcome> {
  const tally = countVotes(terms.electorate.length, ballots)
  const outcome = applyRule(terms.subject, tally, isPastDeadline)
  if (outcome.status !== 'passed') return { ...outcome, contracts: [] }
  const input = { proposal: terms.subject, ballots: ballots.map(withoutSignature), tally }
  const contracts: ContractResult[] = []
  for (const contract of terms.contracts)
    contracts.push(await runContract(contract, input, terms.subject.createdMs))
  const unsatisfied = contracts.find(({ isSatisfied }) => !isSatisfied)
  if (unsatisfied === undefined) return { ...outcome, contracts }
  return {
    status: isPastDeadline || tally.cast === tally.eligible ? 'rejected' : 'open',
    reason: `Contract "${unsatisfied.name}": ${unsatisfied.reason}`,
    contracts,
  }
}

export function withoutSignature({ voter, choice, votes, reason }: Vote): Vote {
  return { voter, choice, votes, reason }
}
