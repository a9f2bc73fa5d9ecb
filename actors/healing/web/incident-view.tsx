// One incident, from its anomaly to its verified recovery and ledger entries.
import { useState } from 'react'
import {
  ActorLink,
  Badge,
  Button,
  Card,
  Code,
  Empty,
  Facts,
  Grid,
  Link,
  Loaded,
  Notice,
  Page,
  Row,
  Stack,
  TableCard,
  call,
  formatDuration,
  formatPercent,
  formatTime,
  useCommand,
} from 'troupe/inspector'
import { SeriesChart } from './series-chart.tsx'
import { StatusBadge } from './status-badge.tsx'
import { shownFunctions } from '../profile-order.ts'
import type { ReactNode } from 'react'
import type { IncidentDetail } from '../commands/incidents.ts'
import type { Explanation } from '../knowledge/explain.ts'

interface Props {
  readonly incident: IncidentDetail
}

export function IncidentView({ id }: { id: string }): ReactNode {
  const query = useCommand<IncidentDetail>('healing incident', { id: Number(id) }, { refreshMs: 1_000 })
  const canDismiss = ['open', 'escalated', 'voting'].includes(query.data?.status ?? '')
  const actions = (
    <Row>
      <Link page="incidents">All incidents</Link>
      {canDismiss && (
        <Button requires="operate" onClick={() => call('healing dismiss', { id: Number(id) })}>
          Dismiss
        </Button>
      )}
    </Row>
  )
  return (
    <Page title={`Incident ${id}`} description={query.data?.cause.summary ?? ''} actions={actions}>
      <Loaded query={query}>
        {(incident) => (
          <Stack>
            <Waiting incident={incident} />
            <Grid>
              {incident.evidence !== undefined && (
                <Card title="Anomaly">
                  <SeriesChart name={incident.cause.series ?? ''} data={incident.evidence} />
                </Card>
              )}
              <Stack>
                <Diagnosis incident={incident} />
                <Options incident={incident} />
              </Stack>
            </Grid>
            <Profile incident={incident} />
            <Timeline incident={incident} />
            <Knowledge key={id} id={id} />
          </Stack>
        )}
      </Loaded>
    </Page>
  )
}

function Waiting({ incident: { attempts, waitingFor } }: Props): ReactNode {
  const voting = attempts.find(({ phase }) => phase === 'voting')
  if (voting === undefined) return waitingFor !== undefined && <Notice tone="info">{waitingFor}.</Notice>
  if (voting.candidates !== undefined)
    return (
      <Notice tone="warn">
        Voters are choosing among {voting.candidates.length} repairs.{' '}
        <Link page="proposals">Open the proposals</Link>
      </Notice>
    )
  return (
    <Notice tone="warn">
      “{voting.option.title}” needs a vote.{' '}
      <Link page="proposals" params={{ id: voting.id }}>
        Open the proposal
      </Link>
    </Notice>
  )
}

function Diagnosis({ incident: { status, cause, effects, openedMs, closedMs } }: Props): ReactNode {
  const items = {
    Status: <StatusBadge status={status} />,
    Kind: cause.kind,
    [cause.kind === 'request' ? 'Request' : 'Root cause']:
      cause.actor?.path === cause.subject ? <ActorLink path={cause.subject} /> : cause.subject,
    Node: cause.node,
    Duration: formatDuration((closedMs ?? Date.now()) - openedMs),
    ...(effects.length > 0 && { 'It explains': effects.map((effect) => <div key={effect}>{effect}</div>) }),
  }
  return (
    <Card title="Diagnosis">
      <Facts items={items} />
    </Card>
  )
}

function Options({ incident: { options, attempts } }: Props): ReactNode {
  return (
    <TableCard
      title="Options, best first"
      label="Options"
      rows={options}
      rowKey={({ title }) => title}
      empty="No action applies"
      isSelected={({ title }) => title === attempts.at(-1)?.option.title}
      columns={[
        {
          title: 'Action',
          cell: ({ title, declaration }) => (
            <>
              {title}
              {declaration !== undefined && <div className="muted">Automatic with {declaration}</div>}
            </>
          ),
        },
        {
          title: 'Risk',
          cell: ({ risk }) => <Badge tone={risk === 'low' ? 'good' : 'warn'}>{risk}</Badge>,
        },
        { title: 'Cost', cell: ({ cost }) => cost, numeric: true },
        { title: 'Chance', cell: ({ success }) => formatPercent(success), numeric: true },
      ]}
    />
  )
}

function Profile({ incident: { profile } }: Props): ReactNode {
  if (profile === undefined) return null
  const title = profile.kind === 'cpu' ? 'CPU profile' : 'Memory allocated and kept'
  return (
    <TableCard
      title={title}
      rows={shownFunctions(profile)}
      empty="Nothing was sampled"
      columns={[
        { title: 'Function', cell: ({ name }) => name },
        { title: 'Location', cell: ({ location }) => location },
        { title: 'Share', cell: ({ share }) => formatPercent(share), numeric: true },
      ]}
    />
  )
}

function Timeline({ incident: { timeline, ledger } }: Props): ReactNode {
  const ledgerLink = (index: number): ReactNode =>
    index < ledger.length ? (
      <Link page="ledger" params={{ entry: String(ledger[index]) }}>
        Entry {ledger[index]}
      </Link>
    ) : (
      'pending'
    )
  return (
    <TableCard
      title="Timeline"
      rows={[...timeline.entries()]}
      columns={[
        { title: 'Time', cell: ([, { atMs }]) => formatTime(atMs) },
        { title: 'Event', cell: ([, { event }]) => <StatusBadge status={event} /> },
        { title: 'Details', cell: ([, { text }]) => text },
        { title: 'Ledger', cell: ([index]) => ledgerLink(index) },
      ]}
    />
  )
}

function Knowledge({ id }: { id: string }): ReactNode {
  const query = useCommand<Explanation>('healing explain', { about: id, noSummary: true })
  const [summary, setSummary] = useState<string>()
  async function summarize(): Promise<void> {
    const result = await call<Explanation>('healing explain', { about: id })
    setSummary(result.summary ?? result.summaryError ?? 'Set healing.model to get summaries.')
  }
  return (
    <Card
      title="Runbooks and similar incidents"
      actions={<Button onClick={summarize}>Summarize with the model</Button>}
    >
      {summary !== undefined && <Notice tone="info">{summary}</Notice>}
      {query.data?.citations.length === 0 && <Empty title="Nothing similar is on record" />}
      <Loaded query={query}>
        {({ citations }) =>
          citations.map(({ id: source, title, excerpt }) => (
            <div key={source}>
              <Link page="incidents" params={paramsOf(source)}>
                {source}
              </Link>{' '}
              {title}
              <Code>{excerpt}</Code>
            </div>
          ))
        }
      </Loaded>
    </Card>
  )
}

function paramsOf(source: string): Record<string, string> {
  const key = source.slice(source.indexOf(':') + 1)
  return source.startsWith('incident:') ? { id: key } : { tab: 'runbooks', runbook: key }
}
