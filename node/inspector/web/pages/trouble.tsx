// The overview's banners and table for what is stuck: failing operations, hung handlers, crash loops and backlogs.
import { Fragment } from 'react'
import { ActorLink, formatDuration, formatNumber, formatPercent, Link, Notice } from '../index.ts'
import { plural } from '../data/format.ts'
import { lateAgeMs } from '../../../commands/admin/statistics/late-age.ts'
import { TableCard } from '../components/table.tsx'
import type { AppHealth } from '../../app-health.ts'
import type { ClusterView } from '../../cluster-monitor.ts'
import type { ThreadStatistics } from '../../../commands/admin/statistics/statistics.ts'
import type { ReactNode } from 'react'

/** A mailbox whose oldest message is younger is ordinary work. */
const listedAgeMs = 1_000
const [namedMax, rowsMax] = [3, 5]

function threadsOf({ nodes }: ClusterView): ThreadStatistics[] {
  return nodes.flatMap(({ statistics }) => statistics?.threads ?? [])
}

function backlogsOf(view: ClusterView): NonNullable<ThreadStatistics['backlogs']> {
  return threadsOf(view)
    .flatMap(({ backlogs = [] }) => backlogs.filter(({ ageMs }) => ageMs >= listedAgeMs))
    .toSorted((a, b) => b.waiting - a.waiting)
    .slice(0, rowsMax)
}

export function FailureNotice({
  view,
  failing,
}: {
  view: ClusterView
  failing: AppHealth['failing']
}): ReactNode {
  const readings = view.nodes.flatMap(({ statistics }) => statistics ?? [])
  const stuck = readings.reduce((sum, { stuckItems = 0 }) => sum + stuckItems, 0)
  const hung = readings.flatMap((reading) => reading.hung?.items ?? [])
  const crashing = threadsOf(view).flatMap((thread) => thread.failing ?? [])
  const late = backlogsOf(view).filter(({ ageMs }) => ageMs >= lateAgeMs)
  const problems = [
    ...named(
      hung.map(({ path, name }) => [path, `is hung in "${name}"`]),
      readings.reduce((sum, reading) => sum + (reading.hung?.total ?? 0), 0),
    ),
    ...named(crashing.map(({ path, restarts }) => [path, `keeps failing (${plural(restarts, 'restart')})`])),
    ...named(late.map(({ path, ageMs }) => [path, `is ${formatDuration(ageMs)} behind`])),
    ...failing
      .slice(0, rowsMax)
      .map(({ operation, share }) => `${formatPercent(share)} errors in ${operation}`),
    ...(stuck > 0 ? [`${plural(stuck, 'item')} of stuck work`] : []),
  ]
  if (problems.length === 0) return null
  const isFailing = hung.length + crashing.length + failing.length + stuck > 0
  return (
    <Notice tone={isFailing ? 'bad' : 'warn'}>
      <strong>{isFailing ? 'The app is failing:' : 'The app is slow:'}</strong>{' '}
      {problems.map((problem, index) => (
        <Fragment key={index}>
          {index > 0 && ', '}
          {problem}
        </Fragment>
      ))}
      . {isFailing && <Link page="logs">Show the errors</Link>}
    </Notice>
  )
}

function named(
  actors: readonly (readonly [path: string, what: string])[],
  total = actors.length,
): ReactNode[] {
  const shown = actors.slice(0, namedMax).map(([path, what]) => (
    <Fragment key={path}>
      <ActorLink path={path} /> {what}
    </Fragment>
  ))
  return total > shown.length ? [...shown, `and ${total - shown.length} more`] : shown
}

export function LongestMailboxes({ view }: { view: ClusterView }): ReactNode {
  const backlogs = backlogsOf(view)
  if (backlogs.length === 0) return null
  return (
    <TableCard
      title="Longest mailboxes"
      rows={backlogs}
      rowKey={({ path }) => path}
      columns={[
        { title: 'Actor', cell: ({ path }) => <ActorLink path={path} /> },
        { title: 'Queued', numeric: true, cell: ({ waiting }) => formatNumber(waiting) },
        { title: 'Oldest', numeric: true, cell: ({ ageMs }) => formatDuration(ageMs) },
      ]}
    />
  )
}
