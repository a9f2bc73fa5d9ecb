// What needs a member's attention: the proposals that wait for their vote, and the open incidents.
import { Card, Grid, Link, Loaded, formatTime, useCommand, useSession } from 'troupe/inspector'
import { consequenceOf } from './consequence.ts'
import type { ReactNode } from 'react'
import type { Proposal } from '../voting/types.ts'

const live = { refreshMs: 3_000 }

export function Attention(): ReactNode {
  const { apps, can } = useSession()
  return (
    <Grid>
      {can('voter') && <WaitingVotes />}
      {apps.includes('healing') && <OpenIncidents />}
    </Grid>
  )
}

function WaitingVotes(): ReactNode {
  return (
    <Card title="Waiting for your vote">
      <Loaded query={useCommand<Proposal[]>('proposal waiting', {}, live)}>
        {(proposals) =>
          proposals.length === 0 ? (
            <span className="muted">Nothing at the moment.</span>
          ) : (
            proposals.map((proposal) => (
              <div key={proposal.id} style={{ overflowWrap: 'anywhere' }}>
                <Link page="proposals" params={{ id: proposal.id }}>
                  Vote: {proposal.title}
                </Link>
                <div>{consequenceOf(proposal)}</div>
                <small className="muted">Until {formatTime(proposal.deadlineMs)}</small>
              </div>
            ))
          )
        }
      </Loaded>
    </Card>
  )
}

function OpenIncidents(): ReactNode {
  const query = useCommand<{ id: number; summary: string; status: string; opened: string }[]>(
    'healing incidents',
    { open: true },
    live,
  )
  return (
    <Card title="Open incidents">
      <Loaded query={query}>
        {(incidents) =>
          incidents.length === 0 ? (
            <span className="muted">None.</span>
          ) : (
            incidents.map(({ id, summary, status, opened }) => (
              <div key={id} style={{ overflowWrap: 'anywhere' }}>
                <div>
                  <Link page="incidents" params={{ id }}>
                    {summary}
                  </Link>
                </div>
                <small className="muted">
                  Since {formatTime(opened)} · {status}
                </small>
              </div>
            ))
          )
        }
      </Loaded>
    </Card>
  )
}
