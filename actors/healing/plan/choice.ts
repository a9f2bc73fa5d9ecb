// Lets voters choose among repairs. Each candidate, and "none", gets a quadratic proposal, so that votes on all of them
// are paid from the same credits. The winner is then put to the ordinary vote.
import { endAttempt, updateAttempt } from '../incident.ts'
import { choiceIds, openProposal, proposalFor } from './votes.ts'
import type { AppContext } from 'troupe'
import type { Proposal } from 'troupe/governance'
import type { Config } from '../config.ts'
import type { Attempt, Incident } from '../incident.ts'

const none = {
  action: 'none',
  args: {},
  title: 'None of these repairs',
  risk: 'low',
  cost: 0,
  success: 0,
  score: 0,
} as const
/** The setting may have been removed since the attempt began. */
const fallbackChoiceMs = 60_000

/** Creates the proposals on the first call. Returns the same object if nothing changes. */
export async function followChoice(
  app: AppContext<Config>,
  incident: Incident,
  attempt: Attempt,
  atMs: number,
): Promise<Incident> {
  const { candidates = [] } = attempt
  const ids = choiceIds(attempt)
  const proposals: Proposal[] = []
  for (const [index, id] of ids.entries())
    proposals.push(
      await openProposal(app, id, {
        ...proposalFor(incident, candidates[index] ?? none),
        kind: 'healing.choice',
        rule: 'quadratic',
        durationMs: app.config.choiceMs ?? fallbackChoiceMs,
      }),
    )
  if (proposals.some(({ status }) => status === 'open')) {
    const waitingFor = `Voters are choosing among the proposals ${ids.join(', ')}`
    return incident.waitingFor === waitingFor ? incident : { ...incident, waitingFor }
  }
  const decided = { ...incident, waitingFor: undefined }
  const count = proposals.map((one) => `${one.title}: ${netVotes(one)}`).join('; ')
  const option = candidates[winnerOf(proposals)]
  if (option === undefined)
    return endAttempt(decided, 'rejected', { atMs, text: `Voters chose no repair (${count})` })
  const text = `${option.title}: chosen, and needs a vote (${count})`
  return updateAttempt(decided, { option, candidates: undefined }, { atMs, event: 'proposed', text })
}

/** A tie goes to the earlier one. The last, "none", gets no second vote, so it needs support and a quorum here. */
function winnerOf(proposals: readonly Proposal[]): number {
  const last = proposals.at(-1) as Proposal
  const voters = new Set(proposals.flatMap(({ ballots }) => ballots.map(({ voter }) => voter)))
  const mayRejectAll = netVotes(last) > 0 && voters.size * 100 >= last.quorumPercent * last.tally.eligible
  const votes = (mayRejectAll ? proposals : proposals.slice(0, -1)).map(netVotes)
  return votes.indexOf(Math.max(...votes))
}

/** A withdrawal has refunded the credits. */
function netVotes({ status, tally }: Proposal): number {
  return status === 'withdrawn' ? 0 : tally.yes - tally.no
}
