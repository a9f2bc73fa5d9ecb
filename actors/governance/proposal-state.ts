// The events of a proposal, the ledger entries that they queue, and views of its state.
import { Fault } from 'troupe'
import { isExecuted } from './changes.ts'
import { digestOf } from './voting/ballot.ts'
import { withoutSignature } from './voting/outcome.ts'
import { countVotes } from './voting/tally.ts'
import type { Self } from 'troupe'
import type { NewEntry } from 'troupe/ledger'
import type { Ballot, Execution, Outcome, Proposal, ProposalSummary, Terms } from './voting/types.ts'

export interface ProposalState {
  terms: Terms | undefined
  digest: string
  readonly ballots: Ballot[]
  /** Distinguishes a retried request from a second ballot. */
  readonly requestIds: Set<string>
  outcome: Outcome
  execution: Execution | undefined
  /** Held by the node that runs the command. */
  lease: { readonly token: string; readonly untilMs: number } | undefined
  revision: number
  /** Entries that the ledger has not acknowledged yet. */
  outbox: NewEntry[]
}

export type ProposalSelf = Self<
  ProposalState,
  { [Name in keyof typeof events]: Parameters<(typeof events)[Name]>[1] }
>

export function initialState(): ProposalState {
  return {
    terms: undefined,
    digest: '',
    ballots: [],
    requestIds: new Set(),
    outcome: { status: 'open', reason: '', contracts: [] },
    execution: undefined,
    lease: undefined,
    revision: 0,
    outbox: [],
  }
}

export const events = {
  opened(state: ProposalState, terms: Terms): void {
    state.terms = terms
    state.digest = digestOf(terms)
    const { proposer, kind, title, rule, quorumPercent, deadlineMs } = terms.subject
    enqueue(
      state,
      { kind: 'proposal.opened', actor: proposer },
      { kind, title, rule, quorumPercent, deadlineMs },
    )
  },
  voted(state: ProposalState, { ballot, requestId }: { ballot: Ballot; requestId: string }): void {
    state.ballots.push(ballot)
    state.requestIds.add(requestId)
    const { choice, votes, reason, signature } = ballot
    enqueue(state, { kind: 'vote.cast', actor: ballot.voter }, { choice, votes, reason, signature })
  },
  counted(state: ProposalState, outcome: Outcome): void {
    state.outcome = outcome
    if (outcome.status === 'open') return
    const { kind, tally } = summaryOf(state)
    if (outcome.status === 'passed' && isExecuted(kind)) state.execution = { status: 'pending' }
    enqueue(
      state,
      { kind: `proposal.${outcome.status}`, actor: 'governance' },
      { reason: outcome.reason, tally },
    )
  },
  leased(state: ProposalState, lease: { token: string; untilMs: number }): void {
    state.lease = lease
  },
  executed(state: ProposalState, execution: Execution): void {
    state.execution = execution
    enqueue(state, { kind: `execution.${execution.status}`, actor: 'governance' }, execution)
  },
  published(state: ProposalState, count: number): void {
    state.outbox = state.outbox.slice(count)
  },
}

export function termsOf({ terms }: ProposalState): Terms {
  if (terms !== undefined) return terms
  throw new Fault('proposal-unknown', 'There is no proposal with this ID', {
    hint: 'Run "proposal ls" to list them.',
  })
}

export function summaryOf(state: ProposalState): ProposalSummary {
  const { subject, electorate } = termsOf(state)
  const { text: _text, data: _data, ...brief } = subject
  const tally = countVotes(electorate.length, state.ballots)
  return { ...brief, status: state.outcome.status, tally, execution: state.execution }
}

export function viewOf(state: ProposalState): Proposal {
  const { subject, electorate } = termsOf(state)
  return {
    ...subject,
    ...summaryOf(state),
    ...state.outcome,
    digest: state.digest,
    electorate: electorate.map(({ name }) => name),
    ballots: state.ballots.map(withoutSignature),
  }
}

function enqueue(state: ProposalState, entry: Pick<NewEntry, 'kind' | 'actor'>, data: object): void {
  const { digest } = state
  state.revision += 1
  state.outbox.push({
    ...entry,
    id: `${digest}/${state.revision}`,
    subject: termsOf(state).subject.id,
    data: { digest, ...data },
  })
}
