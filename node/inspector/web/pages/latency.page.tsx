// Latency, traffic and errors by definition or command, over a range of time.
import {
  Card,
  Chart,
  Field,
  formatDuration,
  formatNumber,
  formatTime,
  Grid,
  Link,
  Loaded,
  Notice,
  Page,
  useCommand,
  useUrlState,
} from '../index.ts'
import { TableCard } from '../components/table.tsx'
import type { Column } from '../index.ts'
import type { LatencySummary } from '../../latency-history.ts'
import type { LatencyView } from '../../latency-monitor.ts'
import type { ReactNode } from 'react'

type Row = LatencyView['definitions'][number]
type Series = Record<string, (point: LatencySummary) => number | null>

const ranges = [
  { value: '5m', label: 'Last 5 minutes', ms: 300_000 },
  { value: '', label: 'Last 15 minutes', ms: 900_000 },
  { value: '1h', label: 'Last hour', ms: 3_600_000 },
  { value: '6h', label: 'Last 6 hours', ms: 21_600_000 },
  { value: '24h', label: 'Last 24 hours', ms: 86_400_000 },
]
const percentiles: Series = {
  p50: ({ p50Ms }) => p50Ms,
  p95: ({ p95Ms }) => p95Ms,
  p99: ({ p99Ms }) => p99Ms,
}
/** One failure in many thousand messages must not read as 0%. */
const formatShare = (share: number): string => `${formatNumber(share * 100)}%`
const errorShare = ({ failed, count }: LatencySummary): number | null => (count === 0 ? null : failed / count)

export default function Latency(): ReactNode {
  const [range, setRange] = useUrlState('range')
  const [definition, setDefinition] = useUrlState('definition')
  const [internals, setInternals] = useUrlState('internals')
  const input = {
    range: ranges.find(({ value }) => value === range)?.ms,
    definition: definition || undefined,
    internals: internals !== '',
  }
  const query = useCommand<LatencyView>('inspector latency', input, { refreshMs: 3_000 })
  const names = new Set(
    [...(query.data?.definitions.map((row) => row.definition) ?? []), definition].filter(Boolean),
  )
  return (
    <Page title="Latency" description="Requests as they end for their callers, on all nodes">
      <div className="toolbar">
        <Field
          label="Definition"
          options={[{ value: '', label: 'All' }, ...[...names].toSorted()]}
          value={definition}
          onChange={setDefinition}
        />
        <Field label="Time range" options={ranges} value={range} onChange={setRange} />
        <Field
          label="Show built-in apps"
          type="checkbox"
          checked={internals !== ''}
          onChange={(value) => setInternals(value === 'true' ? 'shown' : '')}
        />
      </div>
      <Loaded query={query}>
        {(view) => (
          <>
            {!view.isEnabled && (
              <Notice tone="warn">This node does not time its handlers: it runs with --no-latencies.</Notice>
            )}
            {view.incomplete.length > 0 && (
              <Notice tone="warn">
                The latest values lack {view.incomplete.join(', ')}, which did not respond.
              </Notice>
            )}
            <History
              view={view}
              title="Latency percentiles"
              note="Asks include their time in the mailbox; tells and timers do not"
              series={percentiles}
              format={formatDuration}
            />
            <Grid>
              <History
                view={view}
                title="Messages per second"
                series={{ messages: ({ rate }) => rate }}
                format={formatNumber}
              />
              <History view={view} title="Error rate" series={{ errors: errorShare }} format={formatShare} />
            </Grid>
            <TableCard
              title="By definition"
              actions={
                view.points[0] && <small className="muted">since {formatTime(view.points[0].atMs)}</small>
              }
              label="Latency by definition"
              rows={view.definitions.toSorted((a, b) => (b.p99Ms ?? 0) - (a.p99Ms ?? 0))}
              rowKey={(row) => row.definition}
              isSelected={(row) => row.definition === definition}
              empty="No message was handled in this range"
              columns={columnsOf({ range, internals })}
            />
            <TableCard
              title="Slowest operations since the nodes started"
              actions={<small className="muted">Percentiles are estimated from histogram buckets</small>}
              label="Slowest operations"
              rows={view.slowest}
              rowKey={({ operation }) => operation}
              empty="No operation was timed"
              columns={[
                { title: 'Operation', cell: ({ operation }) => operation },
                { title: 'p50', cell: ({ p50Ms }) => formatDuration(p50Ms ?? 0), numeric: true },
                { title: 'p95', cell: ({ p95Ms }) => formatDuration(p95Ms ?? 0), numeric: true },
                { title: 'p99', cell: ({ p99Ms }) => formatDuration(p99Ms ?? 0), numeric: true },
                { title: 'Count', cell: ({ count }) => formatNumber(count), numeric: true },
              ]}
            />
            <TableCard
              title="Failures since the nodes started"
              label="Failures by operation"
              rows={view.failures}
              rowKey={({ subject, operation, code }) => `${subject} ${operation} ${code}`}
              empty={definition ? `No operation of ${definition} has failed` : 'No operation has failed'}
              columns={[
                { title: 'Operation', cell: ({ subject, operation }) => `${subject} ${operation}` },
                { title: 'Fault', cell: ({ code }) => code },
                { title: 'Kind', cell: ({ isError }) => (isError ? 'error' : 'refusal') },
                { title: 'Count', cell: ({ count }) => formatNumber(count), numeric: true },
              ]}
            />
          </>
        )}
      </Loaded>
    </Page>
  )
}

function numeric(title: string, read: Series[string], format: (value: number) => string): Column<Row> {
  return { title, numeric: true, cell: (row) => format(read(row) ?? 0), sortBy: (row) => -(read(row) ?? 0) }
}

function columnsOf(params: Record<string, string>): Column<Row>[] {
  return [
    {
      title: 'Definition',
      cell: ({ definition }) => (
        <Link page="latency" params={{ ...params, definition }}>
          {definition}
        </Link>
      ),
      sortBy: ({ definition }) => definition,
    },
    ...Object.entries(percentiles).map(([title, read]) => numeric(title, read, formatDuration)),
    numeric('Error rate', errorShare, formatShare),
    numeric('Errors', ({ failed }) => failed, formatNumber),
    numeric('Messages', ({ count }) => count, formatNumber),
    numeric('Per second', ({ rate }) => rate, formatNumber),
  ]
}

function History({
  view: { points, markers },
  title,
  note,
  series,
  format,
}: {
  view: LatencyView
  title: string
  note?: string
  series: Series
  format: (value: number) => string
}): ReactNode {
  return (
    <Card title={title} actions={note && <small className="muted">{note}</small>}>
      <Chart
        label={title}
        times={points.map(({ atMs }) => atMs)}
        series={Object.entries(series).map(([label, read]) => ({ label, values: points.map(read) }))}
        markers={markers}
        format={format}
      />
    </Card>
  )
}
