// Credits, quotas and resource use.
import {
  Card,
  Chart,
  Grid,
  Loaded,
  Stat,
  Stats,
  TableCard,
  formatBytes,
  formatDuration,
  formatNumber,
  formatTime,
  t,
  useCommand,
} from 'troupe/inspector'
import { useLessonTitles } from './classes/lesson-titles.ts'
import { memoText } from './statement-text.ts'
import type { ReactNode } from 'react'
import type { Statement } from '../commands/account-commands.ts'
import type { UsageSample } from '../service/metering.ts'
import type { UsageRecord } from '../world/records.ts'

const live = { refreshMs: 3_000 }
const resources = () =>
  [
    { key: 'cpuMs', title: t('CPU'), format: formatDuration },
    { key: 'networkBytes', title: t('Network'), format: formatBytes },
    { key: 'memoryBytes', title: t('Memory'), format: formatBytes },
    { key: 'storageBytes', title: t('Storage'), format: formatBytes },
  ] as const

export function Usage(): ReactNode {
  const account = useCommand<Statement>('academy account', {}, live)
  const titleOf = useLessonTitles()
  const totals = useCommand<UsageRecord[]>('academy usage', {}, live)
  const samples = useCommand<UsageSample[]>('academy usage', { history: true }, live).data ?? []
  return (
    <Loaded query={account}>
      {({ balance, used, quota, entries }) => (
        <>
          <Stats>
            <Stat label={t('Credits')} value={balance.toFixed(2)} />
            <Stat
              label={t('Avatars')}
              value={used.avatars}
              hint={t('of {limit}', { limit: quota.avatars })}
            />
            <Stat
              label={t('CPU this minute')}
              value={formatDuration(used.cpuMs)}
              hint={t('of {limit}', { limit: formatDuration(quota.cpuMs) })}
            />
            <Stat
              label={t('Network this minute')}
              value={formatBytes(used.networkBytes)}
              hint={t('of {limit}', { limit: formatBytes(quota.networkBytes) })}
            />
            <Stat
              label={t('Storage')}
              value={formatBytes(used.storageBytes)}
              hint={t('of {limit}', { limit: formatBytes(quota.storageBytes) })}
            />
          </Stats>
          <Grid min={460}>
            {resources().map(({ key, title, format }) => (
              <Card key={key} title={title}>
                <Chart
                  label={t('{title} in each billing interval', { title })}
                  times={samples.map(({ atMs }) => atMs)}
                  series={[{ label: title, values: samples.map((sample) => sample[key]) }]}
                  format={format}
                  height={140}
                />
              </Card>
            ))}
          </Grid>
          <TableCard
            title={t('By user and node')}
            label={t('Usage')}
            rows={totals.data ?? []}
            rowKey={(row) => row.id}
            empty={t('No usage yet')}
            columns={[
              { title: t('User'), cell: (row) => row.user },
              {
                title: t('Node'),
                cell: (row) => (row.isOffline ? t('{node} (uploaded)', { node: row.node }) : row.node),
              },
              { title: t('Events'), cell: (row) => formatNumber(row.events), numeric: true },
              ...resources().map(({ key, title, format }) => ({
                title,
                cell: (row: UsageRecord) => format(row[key]),
                numeric: true,
              })),
            ]}
          />
          <TableCard
            title={t('Statement')}
            rows={entries}
            empty={t('No entries yet')}
            columns={[
              { title: t('Time'), cell: (row) => formatTime(row.atMs) },
              { title: t('For'), cell: (row) => memoText(row.memo, t, titleOf) },
              {
                title: t('Other account'),
                cell: ({ other }) => (other === '(treasury)' ? t('(treasury)') : other),
              },
              { title: t('Credits'), cell: (row) => row.amount.toFixed(3), numeric: true },
            ]}
          />
        </>
      )}
    </Loaded>
  )
}
