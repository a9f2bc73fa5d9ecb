// Cluster health, charts, and the actors that need attention.
import {
  useCommand,
  ActorLink,
  Card,
  Chart,
  formatBytes,
  formatDuration,
  formatNumber,
  formatPercent,
  Grid,
  Link,
  Loaded,
  Page,
  Stat,
  Stats,
} from '../index.ts'
import { HealthNotice, StatusBadge, UpgradeNotice } from './status.tsx'
import { plural } from '../data/format.ts'
import { mapResult, useFeed } from '../data/queries.ts'
import { CallerLink } from '../entity/caller-link.tsx'
import { StuckWork } from '../entity/stuck-work.tsx'
import { FailureNotice, LongestMailboxes } from './trouble.tsx'
import { HeldNotice } from './held-notice.tsx'
import { TableCard } from '../components/table.tsx'
import type { AppHealth } from '../../app-health.ts'
import type { ActorWindow } from '../../actor-window.ts'
import type { ClusterView, NodeSample } from '../../cluster-monitor.ts'
import type { MessageCounters } from '../../../commands/admin/statistics/statistics.ts'
import type { ReactNode } from 'react'

export default function Overview(): ReactNode {
  const cluster = useFeed<ClusterView>('inspector cluster')
  const { data: health } = useCommand<AppHealth>('inspector health', {}, { refreshMs: 3_000 })
  return (
    <Page title="Overview">
      <Loaded query={cluster}>
        {(view) => (
          <>
            <HeldNotice />
            <FailureNotice view={view} failing={health?.failing ?? []} />
            <HealthNotice view={view} />
            <UpgradeNotice view={view} />
            <Totals view={view} />
            <Grid min={320}>
              <LongestMailboxes view={view} />
              <Busiest
                title="Busiest entities and actors"
                rows={health?.actors}
                link={(path) => <ActorLink path={path} />}
              />
              <Slowest rows={health?.slowest} />
              <Busiest
                title="Busiest callers"
                rows={health?.callers}
                link={(caller) => <CallerLink caller={caller} />}
              />
            </Grid>
            <StuckWork path={undefined} />
            <Grid>
              <NodeChart view={view} title="Messages per second" field="rate" format={formatNumber} />
              <NodeChart view={view} title="Queued messages" field="waiting" format={formatNumber} />
            </Grid>
            <Restarts />
            <Grid>
              <NodeChart view={view} title="CPU" field="cpu" format={formatPercent} />
              <NodeChart view={view} title="Memory" field="rssBytes" format={formatBytes} />
            </Grid>
          </>
        )}
      </Loaded>
    </Page>
  )
}

function Busiest({
  title,
  rows = [],
  link,
}: {
  title: string
  rows: AppHealth['callers'] | undefined
  link: (name: string) => ReactNode
}): ReactNode {
  if (rows.length === 0) return null
  return (
    <TableCard
      title={title}
      rows={rows}
      rowKey={([name]) => name}
      columns={[
        { title: 'Name', cell: ([name]) => link(name) },
        { title: 'Per second', numeric: true, cell: ([, rate]) => formatNumber(rate) },
      ]}
    />
  )
}

function Slowest({ rows = [] }: { rows: AppHealth['slowest'] | undefined }): ReactNode {
  if (rows.length === 0) return null
  return (
    <TableCard
      title="Slowest operations"
      actions={<Link page="latency">View all</Link>}
      rows={rows}
      rowKey={({ operation }) => operation}
      columns={[
        { title: 'Operation', cell: ({ operation }) => operation },
        { title: 'p95', numeric: true, cell: ({ p95Ms }) => formatDuration(p95Ms ?? 0) },
      ]}
    />
  )
}

function Totals({ view }: { view: ClusterView }): ReactNode {
  const readings = view.nodes.flatMap(({ statistics }) => statistics ?? [])
  const sum = (key: keyof MessageCounters): number =>
    readings.reduce((total, reading) => total + reading[key], 0)
  const rates = Object.values(Object.values(view.history).at(-1) ?? {}).flatMap(({ rate }) => rate ?? [])
  return (
    <Stats>
      <Stat
        label="Actors"
        value={sum('actors')}
        hint={`in ${plural(readings.flatMap(({ threads }) => threads).length, 'thread')}`}
      />
      <Stat
        label="Messages per second"
        value={rates.length === 0 ? '–' : rates.reduce((a, b) => a + b)}
        hint={`${formatNumber(view.totals.handled)} handled`}
      />
      <Stat label="Queued" value={sum('waiting')} hint="in all mailboxes" />
      <Stat
        label="Restarts"
        value={view.totals.restarts}
        tone={view.totals.restarts > 0 ? 'warn' : undefined}
        hint="since the nodes started"
      />
      <Stat label="Dead letters" value={view.totals.deadLetters} hint="since the nodes started" />
    </Stats>
  )
}

interface NodeChartProps {
  readonly view: ClusterView
  readonly title: string
  readonly field: keyof NodeSample
  readonly format: (value: number) => string
}

function NodeChart({ view: { history, markers }, title, field, format }: NodeChartProps): ReactNode {
  const samples = Object.values(history)
  const names = [...new Set(samples.flatMap((sample) => Object.keys(sample)))].toSorted()
  const series = names.map((label) => ({
    label,
    values: samples.map((sample) => sample[label]?.[field] ?? null),
  }))
  return (
    <Card title={title}>
      <Chart
        label={`${title} by node`}
        times={Object.keys(history).map(Date.parse)}
        series={series}
        markers={markers}
        format={format}
      />
    </Card>
  )
}

function Restarts(): ReactNode {
  const top = useFeed<ActorWindow>('inspector actors', { sort: 'restarts', limit: 5 })
  return (
    <TableCard
      title="Most restarted actors"
      actions={
        <Link page="actors" params={{ sort: 'restarts' }}>
          View all
        </Link>
      }
      rows={mapResult(top, ({ actors }) => actors.filter(({ restarts }) => restarts > 0))}
      rowKey={({ path }) => path}
      empty="No running actor has restarted"
      columns={[
        { title: 'Actor', cell: ({ path }) => <ActorLink path={path} /> },
        { title: 'Status', cell: ({ status }) => <StatusBadge status={status} /> },
        { title: 'Node', cell: ({ node }) => node },
        { title: 'Restarts', cell: ({ restarts }) => restarts, numeric: true },
        { title: 'Last fault', cell: ({ lastFault }) => lastFault?.message },
      ]}
    />
  )
}
