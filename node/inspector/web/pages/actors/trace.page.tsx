// Shows the steps of the actors that match a pattern. For one actor, it also draws all that its messages cause.
import { Fragment, useState } from 'react'
import {
  ActorLink,
  Badge,
  Button,
  Card,
  download,
  Empty,
  ErrorNotice,
  Field,
  Form,
  formatDuration,
  formatTime,
  Page,
  useStream,
  useUrlState,
} from '../../index.ts'
import { plural } from '../../data/format.ts'
import { SequenceDiagram } from './sequence-diagram.tsx'
import { TableCard } from '../../components/table.tsx'
import { TraceSteps } from '../trace-steps.tsx'
import type { MessageSpan } from '../../../../commands/admin/tracing/span-recorder.ts'
import type { ReactNode } from 'react'

export default function Trace(): ReactNode {
  const [actor, setActor] = useUrlState('actor')
  const [attempt, setAttempt] = useState(0)
  const [options, setOptions] = useState({ message: '', showsValues: false })
  const record = (values: { actor: string; message: string; shown: string }): void => {
    setOptions({ message: values.message.trim(), showsValues: values.shown === 'values' })
    setActor(values.actor.trim())
    setAttempt(attempt + 1)
  }
  return (
    <Page
      title="Trace"
      description="Follow an actor’s next messages, and all that they cause, across threads and nodes"
    >
      <Form inline submit="Record" onSubmit={record}>
        <Field
          key={actor}
          label="Actor"
          name="actor"
          placeholder="Path or pattern"
          defaultValue={actor}
          required
        />
        <Field label="Message name" name="message" placeholder="All" />
        <Field
          label="Show"
          name="shown"
          options={[
            { value: 'names', label: 'Names' },
            { value: 'values', label: 'Payloads and state' },
          ]}
        />
      </Form>
      {actor === '' ? (
        <Card>
          <Empty title="Enter the path of an actor to start" />
        </Card>
      ) : (
        <Fragment key={`${attempt} ${actor}`}>
          {!actor.includes('*') && <Recording actor={actor} />}
          <TraceSteps actor={actor} {...options} />
        </Fragment>
      )}
    </Page>
  )
}

function Recording({ actor }: { actor: string }): ReactNode {
  const { records, isDone, error } = useStream<MessageSpan[]>('inspector trace', { actor })
  const [wanted, select] = useState('')
  const traces = Map.groupBy(causalOrder(records.flat()), ({ traceId }) => traceId)
  const spans = traces.get(wanted) ?? [...traces.values()][0]
  if (error !== undefined) return <ErrorNotice error={error} />
  if (spans === undefined)
    return (
      <Card>
        <Empty
          title={
            isDone
              ? `${actor} handled no messages during the recording`
              : `Waiting for ${actor} to handle a message…`
          }
        />
      </Card>
    )
  const options = [...traces].map(([value, trace]) => ({ value, label: summaryOf(trace) }))
  return (
    <>
      <Card
        title="Sequence"
        actions={
          <>
            <Badge tone={isDone ? 'neutral' : 'info'}>{isDone ? 'finished' : 'recording'}</Badge>
            <Button onClick={() => download('trace.json', JSON.stringify(spans, null, 2))}>Download</Button>
          </>
        }
      >
        <Field label="Recorded trace" options={options} value={spans[0]?.traceId} onChange={select} />
        <SequenceDiagram spans={spans} />
      </Card>
      <TableCard
        title="Messages"
        rows={spans}
        rowKey={({ id }) => id}
        columns={[
          { title: 'Message', cell: ({ message }) => message },
          { title: 'From', cell: ({ from }) => from || 'caller' },
          { title: 'To', cell: ({ to }) => <ActorLink path={to} /> },
          { title: 'Node', cell: ({ node }) => node },
          {
            title: 'Outcome',
            cell: (span) => <Badge tone={span.error ? 'bad' : 'good'}>{span.error || 'handled'}</Badge>,
          },
          {
            title: 'Handler time',
            numeric: true,
            cell: ({ tookMs }) => formatDuration(tookMs),
            sortBy: ({ tookMs }) => tookMs,
          },
        ]}
      />
    </>
  )
}

function summaryOf(trace: readonly MessageSpan[]): string {
  const [{ startMs, message }] = trace as [MessageSpan]
  return `${formatTime(startMs)} · ${message} · ${plural(trace.length, 'message')}${trace.some(({ error }) => error) ? ' · failed' : ''}`
}

/** By start time, but never before the message that caused it: the nodes' clocks may differ. */
function causalOrder(spans: readonly MessageSpan[]): MessageSpan[] {
  const remaining = new Map(spans.map((span) => [span.id, span]))
  const ordered: MessageSpan[] = []
  const add = (span: MessageSpan | undefined): void => {
    if (span === undefined || !remaining.delete(span.id)) return
    add(remaining.get(span.parentId))
    ordered.push(span)
  }
  for (const span of spans.toSorted((a, b) => a.startMs - b.startMs)) add(span)
  return ordered
}
