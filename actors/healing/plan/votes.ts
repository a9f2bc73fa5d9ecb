// Puts an attempt to a vote in the governance app.
import { Fault } from 'troupe'
import { governance } from 'troupe/governance'
import type { AppContext } from 'troupe'
import type { Attempt, Incident } from '../incident.ts'

export interface VoteResult {
  readonly status: 'open' | 'passed' | 'rejected'
  readonly text: string
}

/** Creates the proposal on the first call. */
export async function voteOn(
  { node }: AppContext,
  incident: Incident,
  { id, option }: Attempt,
): Promise<VoteResult> {
  const { kind, subject, summary } = incident.cause
  const { action, args, title, risk, cost, success } = option
  const requestedBy = incident.timeline[0]?.by
  const { status, tally } =
    (await governance(node).get(id).catch(ignoreUnknown)) ??
    (await governance(node).propose({
      id,
      kind: 'healing.action',
      proposer: 'healing',
      title,
      text: `Incident ${incident.id}: ${requestedBy === undefined ? summary : `requested by ${requestedBy}`}`,
      data: { incident: incident.id, finding: kind, subject, action, args, risk, cost, success, requestedBy },
    }))
  if (status === 'open') return { status, text: `The proposal ${id} is open` }
  const text = `Proposal ${id} ${status}: ${tally.yes} yes, ${tally.no} no, ${tally.eligible} eligible`
  return { status: status === 'passed' ? status : 'rejected', text }
}

export async function withdrawVote({ node }: AppContext, { id }: Attempt): Promise<void> {
  await governance(node).withdraw(id, 'The action is no longer needed').catch(ignoreUnknown)
}

function ignoreUnknown(error: unknown): undefined {
  if (!Fault.is(error) || error.code !== 'proposal-unknown') throw error
  return undefined
}
