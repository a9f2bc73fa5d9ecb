// Credits, quotas and resource use.
import {
  Card,
  Chart,
  Grid,
  Loaded,
  Stat,
  Stats,
  Table,
  formatBytes,
  formatDuration,
  formatNumber,
  formatTime,
  useCommand,
} from 'troupe/inspector'
import type { ReactNode } from 'react'
import type { Statement } from '../commands/account-commands.ts'
import type { UsageSample } from '../service/metering.ts'
import type { UsageRecord } from '../world/records.ts'

const live = { refreshMs: 3_000 }
const resources = [
  { key: 'cpuMs', title: 'CPU', format: formatDuration },
  { key: 'networkBytes', title: 'Network', format: formatBytes },
  { key: 'memoryBytes', title: 'Memory', format: formatBytes },
  { key: 'storageBytes', title: 'Storage', format: formatBytes },
] as const

export function Usage(): ReactNode {
  const account = useCommand<Statement>('academy account', {}, live)
  const totals = useCommand<UsageRecord[]>('academy usage', {}, live)
  const samples = useCommand<UsageSample[]>('academy usage', { history: true }, live).data ?? []
  return (
    <Loaded query={account}>
      {({ balance, used, quota, entries }) => (
        <>
          <Stats>
            <Stat label="Credits" value={balance.toFixed(2)} />
            <Stat label="Avatars" value={used.avatars} hint={`of ${quota.avatars}`} />
            <Stat
              label="CPU this minute"
              value={formatDuration(used.cpuMs)}
              hint={`of ${formatDuration(quota.cpuMs)}`}
            />
            <Stat
              label="Network this minute"
              value={formatBytes(used.networkBytes)}
              hint={`of ${formatBytes(quota.networkBytes)}`}
            />
            <Stat
              label="Storage"
              value={formatBytes(used.storageBytes)}
              hint={`of ${formatBytes(quota.storageBytes)}`}
            />
          </Stats>
          <Grid min={460}>
            {resources.map(({ key, title, format }) => (
              <Card key={key} title={title}>
                <Chart
                  label={`${title} in each billing interval`}
                  times={samples.map(({ atMs }) => atMs)}
                  series={[{ label: title, values: samples.map((sample) => sample[key]) }]}
                  format={format}
                  height={140}
                />
              </Card>
            ))}
          </Grid>
          <Card title="By user and node" flush>
            <Table
              label="Usage"
              rows={totals.data ?? []}
              rowKey={(row) => row.id}
              empty="No usage yet"
              columns={[
                { title: 'User', cell: (row) => row.user },
                { title: 'Node', cell: (row) => (row.isOffline ? `${row.node} (uploaded)` : row.node) },
                { title: 'Events', cell: (row) => formatNumber(row.events), numeric: true },
                ...resources.map(({ key, title, format }) => ({
                  title,
                  cell: (row: UsageRecord) => format(row[key]),
                  numeric: true,
                })),
              ]}
            />
          </Card>
          <Card title="Statement" flush>
            <Table
              label="Statement"
              rows={entries}
              empty="No entries yet"
              columns={[
                { title: 'Time', cell: (row) => formatTime(row.atMs) },
                { title: 'For', cell: (row) => row.memo },
                { title: 'Other account', cell: (row) => row.other },
                { title: 'Credits', cell: (row) => row.amount.toFixed(3), numeric: true },
              ]}
            />
          </Card>
        </>
      )}
    </Loaded>
  )
}
