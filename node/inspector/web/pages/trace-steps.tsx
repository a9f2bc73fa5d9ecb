// The stream of the command `trace` as a table.
import {
  ActorLink,
  Badge,
  Card,
  Empty,
  ErrorNotice,
  formatDuration,
  formatTime,
  useStream,
} from '../index.ts'
import { TableCard } from '../components/table.tsx'
import type { Step } from '../../../commands/admin/tracing/step.ts'
import type { ReactNode } from 'react'

const shownSteps = 1_000
const lastsMs = 600_000

export interface TraceStepsProps {
  readonly actor: string
  readonly message: string
  readonly showsValues: boolean
}

export function TraceSteps({ actor, message, showsValues }: TraceStepsProps): ReactNode {
  const filter = { actor, payloads: showsValues, state: showsValues, ...(message !== '' && { message }) }
  const input = { ...filter, count: shownSteps, for: lastsMs }
  const { records, isDone, error } = useStream<Step>('trace', input, { keep: 2 * shownSteps })
  if (error !== undefined) return <ErrorNotice error={error} />
  if (records.length === 0)
    return (
      <Card title="Steps">
        <Empty title={isDone ? 'The trace has ended without a step' : 'Waiting for the first step…'} />
      </Card>
    )
  return (
    <TableCard
      title="Steps"
      actions={<Badge tone={isDone ? 'neutral' : 'info'}>{isDone ? 'ended' : 'tracing'}</Badge>}
      rows={records.map((step, index) => ({ step, index })).toReversed()}
      rowKey={({ index }) => String(index)}
      columns={[
        { title: 'Time', cell: ({ step }) => formatTime(Date.parse(step.at)) },
        { title: 'Step', cell: ({ step }) => <Badge tone={toneOf(step)}>{step.kind}</Badge> },
        { title: 'Actor', cell: ({ step }) => step.path !== '' && <ActorLink path={step.path} /> },
        { title: 'Message', cell: ({ step }) => step.message },
        { title: 'Sender', cell: ({ step }) => step.from },
        { title: 'Node', cell: ({ step }) => step.node },
        { title: 'Outcome', cell: ({ step }) => step.outcome },
        {
          title: 'Took',
          numeric: true,
          cell: ({ step }) => step.tookMs !== undefined && formatDuration(step.tookMs),
        },
        ...(showsValues ? [{ title: 'Values', cell: ({ step }: { step: Step }) => valuesText(step) }] : []),
      ]}
    />
  )
}

function toneOf({ kind, outcome }: Step): 'bad' | 'info' | 'neutral' {
  if (kind === 'sent' || outcome === 'handled' || outcome === 'stashed') return 'neutral'
  return ['handled', 'failed', 'killed', 'missed', 'ended'].includes(kind) ? 'bad' : 'info'
}

function valuesText({ kind, payload, reply, changes = [], isHidden }: Step): string {
  return [
    kind === 'sent' && payload !== undefined ? shown(payload) : [],
    reply === undefined ? [] : `reply ${shown(reply)}`,
    changes.map(({ path, from, to }) =>
      path === '$cut' ? '…' : `${path || 'state'}: ${shown(from)} → ${shown(to)}`,
    ),
    isHidden === true ? 'hidden' : [],
  ]
    .flat()
    .join('; ')
}

function shown(value: unknown): string {
  return value === undefined ? 'none' : JSON.stringify(value)
}
