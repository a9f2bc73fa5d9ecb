// What each node's monitor measures: gauges, series, forecasts and anomalies.
import {
  Card,
  Field,
  Link,
  Loaded,
  Page,
  TableCard,
  formatPercent,
  formatTime,
  mapResult,
  useCommand,
  useUrlState,
} from 'troupe/inspector'
import { SeriesChart, formatOf } from './series-chart.tsx'
import type { ReactNode } from 'react'
import type { HealingStatus } from '../commands/health.ts'
import type { NodeHealth } from '../finding.ts'
import type { Anomaly } from '../monitor/history.ts'
import type { SeriesReport } from '../monitor/monitor.ts'

const live = { refreshMs: 2_000 }
const gaugeColumns = Object.entries({
  CPU: 'cpu',
  Memory: 'memory',
  Disk: 'disk',
  Lag: 'lagMs',
  Queued: 'queued',
}).map(([title, name]) => ({
  title,
  numeric: true,
  cell: ({ gauges }: NodeHealth) => (Number.isFinite(gauges[name]) ? formatOf(name)(gauges[name] ?? 0) : '–'),
}))

export default function Health(): ReactNode {
  const status = useCommand<HealingStatus>('healing status', {}, live)
  const [selected] = useUrlState('node', status.data?.leader)
  return (
    <Page
      title="Health"
      description="The recent history of each node, with anomaly scores and load forecasts."
    >
      <TableCard
        title="Nodes"
        rows={mapResult(status, ({ nodes }) => nodes)}
        rowKey={({ node }) => node}
        isSelected={({ node }) => node === selected}
        empty="Waiting for the first sample"
        columns={[
          {
            title: 'Node',
            cell: ({ node }) => (
              <Link page="health" params={{ node }}>
                {node}
              </Link>
            ),
          },
          { title: 'Load', cell: ({ load }) => formatPercent(load), numeric: true },
          { title: 'Forecast', cell: ({ loadForecast }) => formatPercent(loadForecast), numeric: true },
          ...gaugeColumns,
          { title: 'Symptoms', cell: symptomsOf },
        ]}
      />
      {selected !== '' && (
        <>
          <Series node={selected} />
          <Anomalies node={selected} />
        </>
      )}
    </Page>
  )
}

function symptomsOf({ findings }: NodeHealth): string {
  const kinds = findings.filter(({ isConfirmed }) => isConfirmed === true).map(({ kind }) => kind)
  return [...new Set(kinds)].join(', ') || 'None'
}

function Series({ node }: { node: string }): ReactNode {
  const [name, setName] = useUrlState('series', 'load')
  const names = useCommand<string[]>('healing series', { node }, { refreshMs: 10_000 })
  const series = useCommand<SeriesReport>('healing series', { node, name }, live)
  return (
    <Card title={`History of ${node}`}>
      <Field label="Series" options={names.data ?? [name]} value={name} onChange={setName} />
      <Loaded query={series}>
        {(data) => <SeriesChart name={name} data={data} forecast={data.forecast} />}
      </Loaded>
    </Card>
  )
}

function Anomalies({ node }: { node: string }): ReactNode {
  const query = useCommand<(Omit<Anomaly, 'atMs'> & { at: string })[]>('healing anomalies', { node }, live)
  return (
    <TableCard
      title="Latest anomalies"
      label="Anomalies"
      rows={query}
      empty="No anomalies so far"
      columns={[
        { title: 'Time', cell: ({ at }) => formatTime(at) },
        {
          title: 'Series',
          cell: ({ series }) => (
            <Link page="health" params={{ node, series }}>
              {series}
            </Link>
          ),
        },
        { title: 'Value', cell: ({ series, value }) => formatOf(series)(value), numeric: true },
        { title: 'Score', cell: ({ score }) => formatPercent(score), numeric: true },
      ]}
    />
  )
}
