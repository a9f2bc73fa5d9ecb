// The proposals page: proposals, voters, contracts and the message policy.
import { useState } from 'react'
import {
  Button,
  Field,
  Link,
  Page,
  TableCard,
  Tabs,
  formatTime,
  useCommand,
  useUrlState,
} from 'troupe/inspector'
import { Attention } from './attention.tsx'
import { NewProposalDialog } from './new-proposal.tsx'
import { ProposalDetails, StatusBadge } from './proposal-details.tsx'
import { Contracts, MessagePolicyEditor, Voters } from './settings.tsx'
import type { ReactElement } from 'react'
import type { ProposalSummary } from '../voting/types.ts'

export default function ProposalsPage(): ReactElement {
  const [id] = useUrlState('id')
  const [isCreating, setCreating] = useState(false)
  if (id !== '') return <ProposalDetails key={id} id={id} />
  return (
    <Page
      title="Proposals"
      description="Decisions by signed vote. Every ballot and outcome is recorded in the ledger."
      actions={
        <Button primary requires="voter" onClick={() => setCreating(true)}>
          New proposal
        </Button>
      }
    >
      <Attention />
      <Tabs
        tabs={[
          { id: 'proposals', title: 'Proposals', content: <ProposalList /> },
          { id: 'voters', title: 'Voters', content: <Voters /> },
          { id: 'contracts', title: 'Contracts', content: <Contracts /> },
          { id: 'policy', title: 'Message policy', content: <MessagePolicyEditor /> },
        ]}
      />
      {isCreating && <NewProposalDialog onClose={() => setCreating(false)} />}
    </Page>
  )
}

function ProposalList(): ReactElement {
  const [status, setStatus] = useUrlState('status', 'all')
  const filter = { limit: 1_000, status: status === 'all' ? undefined : status }
  const proposals = useCommand<ProposalSummary[]>('proposal ls', filter, { refreshMs: 2_000 })
  const options = ['all', 'open', 'passed', 'rejected', 'expired', 'withdrawn']
  return (
    <TableCard
      title="Newest first"
      actions={<Field label="Status" options={options} value={status} onChange={setStatus} />}
      label="Proposals"
      rows={proposals}
      rowKey={({ id }) => id}
      empty="No proposals"
      columns={[
        {
          title: 'Title',
          cell: ({ id, title }) => (
            <Link page="proposals" params={{ id }}>
              {title}
            </Link>
          ),
        },
        { title: 'Status', cell: (row) => <StatusBadge proposal={row} /> },
        { title: 'Kind', cell: ({ kind }) => kind },
        { title: 'Rule', cell: ({ rule }) => rule },
        { title: 'Yes', cell: ({ tally }) => tally.yes, numeric: true },
        { title: 'No', cell: ({ tally }) => tally.no, numeric: true },
        { title: 'Voted', cell: ({ tally }) => `${tally.cast} of ${tally.eligible}` },
        { title: 'Deadline', cell: ({ deadlineMs }) => formatTime(deadlineMs) },
      ]}
    />
  )
}
