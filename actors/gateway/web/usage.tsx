// The cluster's usage by day, as a chart, a table and CSV.
import { useState } from 'react'
import {
  Button,
  TableCard,
  call,
  Card,
  Chart,
  Field,
  Loaded,
  Row,
  Stack,
  Stat,
  Stats,
  download,
  useCommand,
} from 'troupe/inspector'
import { formatUsd } from './format.ts'
import type { UsageRow } from '../usage/usage-archive.ts'

type Group = 'key' | 'model' | 'provider'

const dayMs = 86_400_000
/** The other groups share one line. */
const chartedGroups = 6
const dayOf = (atMs: number) => new Date(atMs).toISOString().slice(0, 10)
const sum = (
  rows: readonly UsageRow[] | undefined,
  field: 'spentUsd' | 'estimatedUsd' | 'requests' = 'spentUsd',
) => (rows ?? []).reduce((total, row) => total + row[field], 0)

export function Usage() {
  const [count, setCount] = useState('30')
  const [group, setGroup] = useState<Group>('key')
  const [nowMs] = useState(Date.now)
  const times = Array.from({ length: Number(count) }, (_, index) => nowMs - index * dayMs).toReversed()
  const days = times.map(dayOf)
  const query = useCommand<UsageRow[]>(
    'gateway usage ls',
    { from: days[0], to: days.at(-1) },
    { refreshMs: 10_000 },
  )
  return (
    <Stack>
      <Row>
        <Field label="Days" value={count} onChange={setCount} options={['7', '30', '90', '365']} />
        <Field
          label="Chart by"
          value={group}
          onChange={(value) => setGroup(value as Group)}
          options={['key', 'model', 'provider']}
        />
      </Row>
      <Loaded query={query}>
        {(rows) => (
          <Stack>
            <Stats>
              <Stat
                label="Cluster spend"
                value={formatUsd(sum(rows))}
                hint={`${formatUsd(sum(rows, 'estimatedUsd'))} of it estimated`}
              />
              <Stat label="Served requests" value={sum(rows, 'requests')} />
            </Stats>
            <Card title="Spend per UTC day">
              <Chart
                label="Spend per UTC day"
                times={days.map((day) => Date.parse(day))}
                series={seriesOf(rows, group, days)}
                format={formatUsd}
                formatX={(atMs) => dayOf(atMs + dayMs / 2)}
              />
            </Card>
            <TableCard
              title="Usage"
              actions={
                <Button onClick={() => exportUsage({ from: days[0], to: days.at(-1) })}>Export CSV</Button>
              }
              rows={rows.toReversed()}
              empty="No usage in these days"
              columns={[
                { title: 'Day', cell: (row) => row.day },
                { title: 'Key', cell: (row) => row.key },
                { title: 'Model', cell: (row) => row.model },
                { title: 'Provider', cell: (row) => row.provider },
                { title: 'Requests', cell: (row) => row.requests, numeric: true },
                { title: 'Input tokens', cell: (row) => row.inputTokens, numeric: true },
                { title: 'Output tokens', cell: (row) => row.outputTokens, numeric: true },
                { title: 'Spent', cell: (row) => formatUsd(row.spentUsd), numeric: true },
                { title: 'Of it estimated', cell: (row) => formatUsd(row.estimatedUsd), numeric: true },
              ]}
            />
          </Stack>
        )}
      </Loaded>
    </Stack>
  )
}

function seriesOf(rows: readonly UsageRow[], group: Group, days: readonly string[]) {
  const groups = [...Map.groupBy(rows, (row) => row[group] || '(none)')].toSorted(
    ([, a], [, b]) => sum(b) - sum(a),
  )
  const others = groups.splice(chartedGroups).flatMap(([, members]) => members)
  if (others.length > 0) groups.push(['(others)', others])
  return groups.map(([label, members]) => {
    const byDay = Map.groupBy(members, ({ day }) => day)
    return { label, values: days.map((day) => sum(byDay.get(day))) }
  })
}

async function exportUsage(range: object): Promise<void> {
  download('usage.csv', (await call<{ csv: string }>('gateway usage export', range)).csv)
}
