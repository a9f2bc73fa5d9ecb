// Workflow runs by status, with actions on all that match.
import {
  Card,
  Field,
  formatNumber,
  formatTime,
  href,
  Page,
  Table,
  useCommand,
  useUrlState,
} from '../../index.ts'
import { Pager, useCursors } from '../pager.tsx'
import { plural } from '../../data/format.ts'
import { readablePath } from '../../../../commands/framework/format/readable-path.ts'
import { RunActions, RunStatus, toneOf } from './run-parts.tsx'
import { useThrottled } from '../../data/throttle.ts'
import { UnindexedNotice } from '../unindexed-notice.tsx'
import { HeldNotice } from '../held-notice.tsx'
import { mapResult } from '../../data/queries.ts'
import type { Listing, RunCounts, RunLine } from '../../../../commands/built-in/workflows/list.ts'
import type { ReactNode } from 'react'

const statuses = [
  'failing',
  'paused',
  'failed',
  'queued',
  'running',
  'compensating',
  'completed',
  'cancelled',
] as const
const periods = [
  { value: '', label: 'Any time' },
  { value: '1h', label: 'Last hour' },
  { value: '1d', label: 'Last day' },
  { value: '7d', label: 'Last week' },
]

export default function Runs(): ReactNode {
  const [chosenType, setType] = useUrlState('type')
  const [status, setStatus] = useUrlState('status')
  const [since, setSince] = useUrlState('since')
  const [key, setKey] = useUrlState('key')
  const { types = [] } =
    useCommand<{ types: RunCounts[] }>('workflow counts', {}, { refreshMs: 5_000 }).data ?? {}
  const type = chosenType || (types.length === 1 ? types[0]?.type : undefined)
  const typedKey =
    type !== undefined && key.startsWith(`${type}/`) ? readablePath(key).slice(type.length + 1) : key
  const filter = {
    type,
    key: useThrottled(typedKey, 200) || undefined,
    since: since || undefined,
    ...(status === 'failing' ? { failing: true } : { status: status || undefined }),
  }
  const cursors = useCursors(filter)
  const query = useCommand<Listing<RunLine>>(
    'workflow ls',
    { ...filter, after: cursors.after },
    { refreshMs: 3_000 },
  )
  const total = query.data?.total ?? 0
  const countOf = (name: (typeof statuses)[number]): number =>
    types.reduce((sum, counts) => sum + (counts.type === (type ?? counts.type) ? counts[name] : 0), 0)
  return (
    <Page
      title="Runs"
      description={`${plural(total, 'workflow run')} ${total === 1 ? 'matches' : 'match'}`}
      actions={
        type !== undefined &&
        total > 0 &&
        !query.isLoading && (
          <RunActions key={JSON.stringify(filter)} status={status} selection={filter} count={total} />
        )
      }
    >
      <HeldNotice />
      <div className="run-counts" role="group" aria-label="Status">
        {statuses.map((name) => (
          <button
            key={name}
            type="button"
            className="card stat"
            aria-pressed={name === status}
            onClick={() => setStatus(name === status ? '' : name)}
          >
            <span className="muted">{name}</span>
            <strong className={countOf(name) > 0 ? `tone-${toneOf(name)}` : undefined}>
              {formatNumber(countOf(name))}
            </strong>
          </button>
        ))}
      </div>
      <div className="toolbar">
        <Field
          label="Workflow"
          options={[{ value: '', label: 'All' }, ...types.map((one) => one.type)]}
          value={chosenType}
          onChange={setType}
        />
        <Field label="Started" options={periods} value={since} onChange={setSince} />
        <Field label="Find by key" value={key} onChange={setKey} />
      </div>
      <UnindexedNotice paths={query.data?.unindexed} />
      <Card flush>
        <Table
          label="Runs"
          rows={mapResult(query, ({ lines }) => lines)}
          rowKey={({ path }) => path}
          empty="No run matches"
          columns={[
            {
              title: 'Run',
              cell: ({ path }) => <a href={href('run', { path })}>{readablePath(path)}</a>,
            },
            {
              title: 'Status',
              cell: (run) => (
                <RunStatus
                  status={run.status === 'running' && run.problem !== null ? 'failing' : run.status}
                />
              ),
            },
            {
              title: 'Started',
              cell: ({ startedAt }) => startedAt && <time>{formatTime(startedAt)}</time>,
            },
            { title: 'Step', cell: ({ step, steps }) => steps?.join(', ') ?? step },
            { title: 'Problem', cell: ({ problem }) => problem },
          ]}
        />
        {query.data && <Pager cursors={cursors} next={query.data.next} />}
      </Card>
    </Page>
  )
}
