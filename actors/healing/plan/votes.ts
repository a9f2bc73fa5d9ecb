// Puts an attempt to a vote in the governance app.
import { Fault } from 'troupe'
import { governance } from 'troupe/governance'
import type { AppContext } from 'troupe'
import type { NewProposal, Proposal } from 'troupe/governance'
import type { Attempt, Incident, Option } from '../incident.ts'

export interface VoteResult {
  readonly status: 'open' | 'passed' | 'rejected'
  readonly text: string
}

/** Creates the proposal on the first call. */
export async function voteOn(
  app: AppContext,
  incident: Incident,
  { id, option }: Attempt,
): Promise<VoteResult> {
  const { status, tally } = await openProposal(app, id, proposalFor(incident, option))
  if (status === 'open') return { status, text: `The proposal ${id} is open` }
  const text = `Proposal ${id} ${status}: ${tally.yes} yes, ${tally.no} no, ${tally.eligible} eligible`
  return { status: status === 'passed' ? status : 'rejected', text }
}

export async function openProposal(
  { node }: AppContext,
  id: string,
  proposal: NewProposal,
): Promise<Proposal> {
  return (
    (await governance(node).get(id).catch(ignoreUnknown)) ?? governance(node).propose({ id, ...proposal })
  )
}

export function proposalFor(incident: Incident, option: Option): NewProposal {
  const { kind, subject, summary } = incident.cause
  const { action, args, title, risk, cost, success } = option
  const requestedBy = incident.timeline[0]?.by
  return {
    kind: 'healing.action',
    proposer: 'healing',
    title,
    text: `Incident ${incident.id}: ${requestedBy === undefined ? summary : `requested by ${requestedBy}`}`,
    data: { incident: incident.id, finding: kind, subject, action, args, risk, cost, success, requestedBy },
  }
}

/** One proposal for each candidate, and the last for none of them. */
export function choiceIds({ id, candidates }: Attempt): string[] {
  return candidates === undefined ? [] : [...candidates.map((_, index) => `${id}-${index + 1}`), `${id}-none`]
}

export async function withdrawVote({ node }: AppContext, attempt: Attempt): Promise<void> {
  for (const id of [attempt.id, ...choiceIds(attempt)])
    await governance(node).withdraw(id, 'The action is no longer needed').catch(ignoreUnknown)
}

function ignoreUnknown(error: unknown): undefined {
  if (!Fault.is(error) || error.code !== 'proposal-unknown') throw error
  return undefined
}
