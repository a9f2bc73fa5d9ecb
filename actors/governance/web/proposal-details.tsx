// One proposal with its ballots, the voting form and the recount.
import { useState } from 'react'
import {
  Badge,
  Button,
  Card,
  Code,
  Facts,
  Field,
  Form,
  Grid,
  Link,
  Loaded,
  Notice,
  Page,
  Row,
  Stack,
  Stat,
  Stats,
  TableCard,
  call,
  download,
  formatNumber,
  formatTime,
  useCommand,
  useSession,
} from 'troupe/inspector'
import { voterNameIn } from '../voting/names.ts'
import { consequenceOf, incidentOf } from './consequence.ts'
import { RepairOutcome } from './repair-outcome.tsx'
import type { ReactElement } from 'react'
import type { NodeVerification } from '../commands/proposals.ts'
import type { VoterInfo } from '../governance.ts'
import type { Proposal, ProposalSummary } from '../voting/types.ts'

const statusTones = {
  open: 'info',
  passed: 'good',
  rejected: 'bad',
  expired: 'warn',
  withdrawn: 'neutral',
} as const
const outcomes = {
  passed: 'The proposal was accepted.',
  rejected: 'The proposal was turned down.',
  expired: 'Too few members voted in time.',
  withdrawn: 'The proposal was taken back.',
}
const choiceTones = { yes: 'good', no: 'bad', abstain: 'neutral' } as const

export function StatusBadge({
  proposal: { status, execution },
}: {
  proposal: ProposalSummary
}): ReactElement {
  if (execution === undefined) return <Badge tone={statusTones[status]}>{status}</Badge>
  return (
    <Badge tone={execution.error === undefined ? 'good' : 'warn'}>passed, execution {execution.status}</Badge>
  )
}

export function ProposalDetails({ id }: { id: string }): ReactElement {
  const query = useCommand<Proposal>('proposal show', { id }, { refreshMs: 1_000 })
  return (
    <Page title={query.data?.title ?? 'Proposal'} actions={<Link page="proposals">All proposals</Link>}>
      <Loaded query={query}>
        {(proposal) => (
          <Stack>
            <BallotCard proposal={proposal} />
            <Stats>
              <Stat label="Yes" value={proposal.tally.yes} />
              <Stat label="No" value={proposal.tally.no} />
              <Stat label="Abstained" value={proposal.tally.abstain} />
              <Stat
                label="Voted"
                value={`${proposal.tally.cast} of ${proposal.tally.eligible}`}
                hint={`quorum ${proposal.quorumPercent}%`}
              />
            </Stats>
            <Grid>
              <Overview proposal={proposal} />
              <Stack>
                <Ballots proposal={proposal} />
                <Recount key={`${proposal.status} ${proposal.tally.cast}`} id={id} />
              </Stack>
            </Grid>
          </Stack>
        )}
      </Loaded>
    </Page>
  )
}

function BallotCard({ proposal }: { proposal: Proposal }): ReactElement {
  const { text, status, execution } = proposal
  const incident = incidentOf(proposal)
  return (
    <Card title={status === 'open' ? 'Your vote' : 'The vote has closed'}>
      <Grid>
        <Stack>
          {text !== '' && <p style={{ whiteSpace: 'pre-wrap', overflowWrap: 'anywhere' }}>{text}</p>}
          <Notice>{consequenceOf(proposal)}</Notice>
          {incident !== undefined && (
            <Link page="incidents" params={{ id: incident }}>
              Open incident {incident}
            </Link>
          )}
        </Stack>
        <Stack>
          {execution?.status === 'failed' ? (
            <Notice tone="warn">The proposal was accepted, but it was not carried out.</Notice>
          ) : status === 'passed' && incident !== undefined ? (
            <RepairOutcome proposal={proposal.id} incident={incident} />
          ) : (
            status !== 'open' && <Notice tone={statusTones[status]}>{outcomes[status]}</Notice>
          )}
          <VoteForm proposal={proposal} />
        </Stack>
      </Grid>
    </Card>
  )
}

function Overview({ proposal }: { proposal: Proposal }): ReactElement {
  const { id, data, execution, proposer } = proposal
  const { caller } = useSession()
  const withdraw = (
    <Button
      danger
      requires={caller.id === proposer ? 'voter' : 'admin'}
      confirm="Withdraw this proposal?"
      onClick={() => call('proposal withdraw', { id })}
    >
      Withdraw
    </Button>
  )
  return (
    <Card title="Proposal" actions={proposal.status === 'open' && withdraw}>
      <Facts
        items={{
          Status: <StatusBadge proposal={proposal} />,
          Result: proposal.reason,
          ID: id,
          Kind: proposal.kind,
          Proposer: proposer,
          Rule: proposal.rule,
          Deadline: formatTime(proposal.deadlineMs),
        }}
      />
      {execution?.error !== undefined && <Notice tone="bad">{execution.error}</Notice>}
      {proposal.contracts.map(({ name, isSatisfied, reason, steps }) => (
        <Notice key={name} tone={isSatisfied ? 'good' : 'warn'}>
          Contract {name}: {isSatisfied ? 'satisfied' : reason} ({formatNumber(steps)} steps)
        </Notice>
      ))}
      {data !== null && <Code>{JSON.stringify(data, undefined, 2)}</Code>}
    </Card>
  )
}

function VoteForm({
  proposal: { id, rule, electorate, ballots, status },
}: {
  proposal: Proposal
}): ReactElement | undefined {
  const ownName = voterNameIn(electorate, useSession().caller)
  const voter = useCommand<VoterInfo[]>('voter ls', {}).data?.find(({ name }) => name === ownName)
  const own = ballots.find((ballot) => ballot.voter === ownName)
  if (own !== undefined) return <Notice tone="good">You voted {own.choice}.</Notice>
  if (status !== 'open') return undefined
  if (!electorate.includes(ownName))
    return <Notice tone="info">You are not in this proposal's electorate.</Notice>
  if (voter?.hasOwnKey === true) {
    return (
      <Form<{ file: File }>
        submit="Submit ballot"
        requires="voter"
        onSubmit={async ({ file }) => call('ballot submit', { ballot: await file.text() })}
      >
        <Field
          label="Signed ballot"
          name="file"
          type="file"
          required
          hint='Download the record and sign it with "troupe ballot sign".'
        />
      </Form>
    )
  }
  return (
    <Form<{ reason: string }>
      submit="Cast ballot"
      requires="voter"
      onSubmit={(values) => call('proposal vote', { ...values, id, reason: values.reason || undefined })}
    >
      <Field
        label="Choice"
        name="choice"
        required
        options={[{ value: '', label: 'Select…' }, 'yes', 'no', 'abstain']}
        hint="A ballot cannot be changed."
      />
      {rule === 'quadratic' && (
        <Field
          label="Votes"
          name="votes"
          type="number"
          defaultValue="1"
          hint={`n votes cost n² credits. You have ${voter?.credits ?? '…'}.`}
        />
      )}
      <Field label="Reason" name="reason" />
    </Form>
  )
}

function Ballots({ proposal: { electorate, ballots } }: { proposal: Proposal }): ReactElement {
  const rows = electorate.map((name) => ({ name, ballot: ballots.find(({ voter }) => voter === name) }))
  return (
    <TableCard
      title="Ballots"
      rows={rows}
      rowKey={({ name }) => name}
      columns={[
        { title: 'Voter', cell: ({ name }) => name },
        {
          title: 'Choice',
          cell: ({ ballot }) =>
            ballot === undefined ? (
              <span className="muted">no ballot</span>
            ) : (
              <Badge tone={choiceTones[ballot.choice]}>{ballot.choice}</Badge>
            ),
        },
        { title: 'Votes', cell: ({ ballot }) => ballot?.votes, numeric: true },
        { title: 'Reason', cell: ({ ballot }) => ballot?.reason },
      ]}
    />
  )
}

function Recount({ id }: { id: string }): ReactElement {
  const [nodes, setNodes] = useState<NodeVerification[]>([])
  const save = async () => download(`${id}.json`, JSON.stringify(await call('proposal export', { id })))
  return (
    <Card title="Verification">
      <Row>
        <Button onClick={async () => setNodes(await call('proposal recount', { id }))}>
          Recount on every node
        </Button>
        <Button onClick={save}>Download record</Button>
        <Link page="ledger" params={{ subject: id }}>
          Ledger entries
        </Link>
      </Row>
      {nodes.map(({ node, isVerified, result }) => (
        <Notice key={node} tone={isVerified ? 'good' : 'bad'}>
          {isVerified ? 'Verified' : 'Not verified'} on {node}: {result}
        </Notice>
      ))}
    </Card>
  )
}
