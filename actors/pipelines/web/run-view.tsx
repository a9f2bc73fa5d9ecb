// A run with its live graph, logs and rows, and the history of runs.
import { useState } from 'react'
import {
  Button,
  Card,
  Chart,
  Code,
  formatDuration,
  formatNumber,
  formatTime,
  Grid,
  Link,
  Loaded,
  Notice,
  Stack,
  Stat,
  Stats,
  TableCard,
  useUrlState,
  Warnings,
} from 'troupe/inspector'
import { call, useCommand } from './commands.ts'
import { forPage } from './hints.ts'
import { ConnectionDialog } from './connection-dialog.tsx'
import { RunDag } from './dag.tsx'
import { Downloads } from './files.tsx'
import { Question } from './question.tsx'
import type { Answer } from '../data/question.ts'
import type { PipelineDetails } from '../service/pipeline-commands.ts'
import { RevisionCard } from './request-form.tsx'
import { RowsTable } from './rows-table.tsx'
import { Status, toneOf } from './status.tsx'
import { VerificationCard } from './verification.tsx'
import type { Pipeline } from '../definition/pipeline.ts'
import type { ReactNode } from 'react'
import type { Preview } from '../execution/inspect.ts'
import type { RunView, TaskView } from '../orchestration/pipeline-client.ts'
import type { ConnectionView } from '../service/connector-commands.ts'
import type { RunRow } from '../service/run-commands.ts'
import type { ProjectProps } from './project.tsx'

type Access = Pick<ProjectProps, 'can'>

const count = (value: number | undefined): string => (value === undefined ? '–' : formatNumber(value))
const targetOf = ({ project, pipeline, number }: RunView) => ({ project, name: pipeline, run: number })

export function RunPanel({
  project,
  name,
  latest,
  can,
  pipeline,
}: Access & { pipeline: Pipeline; project: string; name: string; latest: number }): ReactNode {
  const [number] = useUrlState('run', String(latest))
  const query = useCommand<RunView>(
    'pipeline status',
    { project, name, run: Number(number) },
    { refreshMs: 1000 },
  )
  return (
    <Loaded query={query}>
      {(run) => <Run pipeline={pipeline} run={run} can={can} isLatest={run.number === latest} />}
    </Loaded>
  )
}

function Run({
  run,
  can,
  isLatest,
  pipeline,
}: Access & { pipeline: Pipeline; run: RunView; isLatest: boolean }): ReactNode {
  const [selected, select] = useUrlState('task')
  const task =
    run.tasks.find(({ name }) => name === selected) ??
    run.tasks.find(({ status }) => status === 'failed') ??
    run.tasks.at(-1)
  const [verb, label] =
    run.endedMs === undefined ? ['cancel', 'Cancel run'] : ['rerun', 'Rerun unfinished tasks']
  const action = run.status !== 'succeeded' && (
    <Button disabled={!can('runner')} onClick={() => call(`pipeline ${verb}`, targetOf(run))}>
      {label}
    </Button>
  )
  return (
    <Stack>
      {run.fault && (
        <Notice tone="bad">
          {run.fault.message}. {forPage(run.fault.hint)}
        </Notice>
      )}
      {run.status === 'failed' && isLatest && can('editor') && (
        <SourceQuestion run={run} pipeline={pipeline} />
      )}
      {run.fault?.code === 'connector-failed' && can('owner') && (
        <FailedConnection run={run} pipeline={pipeline} />
      )}
      {run.fault?.code === 'rows-missing' && isLatest && can('runner') && (
        <div>
          <Button
            confirm="Replace the last result with what the source has sent?"
            onClick={() => call('pipeline rerun', { ...targetOf(run), accept: true })}
          >
            Accept this run
          </Button>
        </div>
      )}
      <Stats>
        <Stat
          label={`Run ${run.number}`}
          value={run.status}
          tone={toneOf(run.status)}
          hint={`${run.trigger}, ${formatTime(run.logicalMs)}`}
        />
        <Stat label="Duration" value={formatDuration(run.durationMs)} />
        <Stat label="Rows read" value={count(run.rowsRead)} />
        <Stat label="Rows written" value={count(run.rowsWritten)} />
        <Stat label="Rows rejected" value={count(run.rowsRejected)} />
      </Stats>
      {run.tasks.map(
        ({ name, waitingFor }) =>
          waitingFor && (
            <Notice key={name} tone="info">
              {name} is waiting for {waitingFor}
            </Notice>
          ),
      )}
      <Warnings texts={[...new Set([...(run.anomalies ?? []), ...(run.warnings ?? [])])].map(forPage)} />
      {run.status === 'failed' && can('editor') && (
        <RevisionCard
          project={run.project}
          base={{ revise: run.pipeline, repair: run.number }}
          pipeline={pipeline}
        />
      )}
      <details open={selected !== '' || !can('editor')}>
        <summary>Tasks and their rows</summary>
        <Stack>
          <Card title="Tasks" actions={action}>
            <RunDag run={run} selected={task?.name} onSelect={select} />
            <p className="muted">Critical path: {run.criticalPath.join(' → ')}</p>
          </Card>
          <VerificationCard run={run} canVerify={isLatest && run.status === 'succeeded' && can('editor')} />
          {task && (
            <Task key={`${task.name} ${task.attempt} ${task.status}`} run={run} task={task} can={can} />
          )}
        </Stack>
      </details>
    </Stack>
  )
}

/** Saves the answer to a source's question as a new version, and reruns. */
function SourceQuestion({ run, pipeline }: { run: RunView; pipeline: Pipeline }): ReactNode {
  const { project, pipeline: name } = run
  const { name: task = '', fault } = run.tasks.find(({ status }) => status === 'failed') ?? {}
  const source = pipeline.tasks[task]?.read
  async function answer(options: Answer['options']): Promise<void> {
    const { text, version } = await call<PipelineDetails>('pipeline show', { project, name })
    const definition = (await import('yaml')).parseDocument(text)
    for (const [option, value] of Object.entries(options))
      definition.setIn(['tasks', task, 'read', option], value)
    await call('pipeline save', {
      project,
      definition: definition.toString({ lineWidth: 0 }),
      baseVersion: version,
      message: `Set ${Object.keys(options).join(', ')} of ${task}`,
    })
    await call('pipeline rerun', targetOf(run))
  }
  return source && <Question project={project} source={source} fault={fault} onAnswer={answer} />
}

/** Leads from a failure such as a refused password to the connection that the task has used. */
function FailedConnection({
  run: { project, tasks },
  pipeline,
}: {
  run: RunView
  pipeline: Pipeline
}): ReactNode {
  const { read, write } = pipeline.tasks[tasks.find(({ status }) => status === 'failed')?.name ?? ''] ?? {}
  const { data: connections } = useCommand<ConnectionView[]>('connector list', { project })
  const connection = connections?.find(({ name }) => name === (read ?? write)?.connection)
  const [isOpen, setOpen] = useState(false)
  if (connection === undefined) return null
  return (
    <div>
      <Button onClick={() => setOpen(true)}>Edit the connection {connection.name}</Button>
      {isOpen && (
        <ConnectionDialog project={project} connection={connection} onClose={() => setOpen(false)} />
      )}
    </div>
  )
}

function Task({ run, task, can }: Access & { run: RunView; task: TaskView }): ReactNode {
  const showsRows = can('editor') && run.isExpired !== true
  const address = { ...targetOf(run), task: task.name }
  const input = { ...address, limit: 20 }
  const lines = task.logs.map(({ atMs, message }) => `${formatTime(atMs)}  ${message}`)
  return (
    <>
      <Card title={`Task ${task.name}`} actions={<Status value={task.status} />}>
        <p className="muted">
          {task.node === undefined
            ? 'Not started'
            : `Attempt ${task.attempt} on ${task.node}, ${formatDuration(task.durationMs)}`}
        </p>
        {task.fault && <Notice tone="bad">{task.fault.message}</Notice>}
        {showsRows && task.rows !== undefined && (
          <Downloads {...address} rows="output" label="this run's rows" />
        )}
        {showsRows && task.rejected > 0 && <Downloads {...address} rows="rejected" label="the rejects" />}
        {lines.length > 0 && <Code>{lines.join('\n')}</Code>}
      </Card>
      {showsRows && task.rejected > 0 && (
        <TaskRows title="Rejected rows" total={task.rejected} input={{ ...input, rejected: true }} />
      )}
      {showsRows && task.rows !== undefined && <TaskRows title="Output" total={task.rows} input={input} />}
    </>
  )
}

function TaskRows({
  title,
  total,
  input,
}: {
  title: string
  total: number
  input: Record<string, unknown>
}): ReactNode {
  const query = useCommand<Preview>('pipeline rows', input)
  return (
    <Card
      title={title}
      actions={
        <span className="muted">
          {count(query.data?.rows.length)} of {count(total)}
        </span>
      }
      flush
    >
      <Loaded query={query}>{(preview) => <RowsTable label={title} preview={preview} />}</Loaded>
    </Card>
  )
}

export function RunHistory({ project, name }: { project: string; name: string }): ReactNode {
  const query = useCommand<RunRow[]>('pipeline runs', { project, name, limit: 500 }, { refreshMs: 3000 })
  const charted = (query.data ?? [])
    .filter(({ status }) => status === 'succeeded')
    .toSorted((a, b) => a.time.localeCompare(b.time))
  const times = charted.map(({ time }) => Date.parse(time))
  return (
    <Stack>
      {charted.length > 1 && (
        <Grid>
          <Card title="Rows">
            <Chart
              label="Rows of each run"
              times={times}
              series={(['read', 'written', 'rejected'] as const).map((label) => ({
                label,
                values: charted.map((run) => run[label] ?? 0),
              }))}
            />
          </Card>
          <Card title="Duration">
            <Chart
              label="Duration of each run"
              times={times}
              format={formatDuration}
              series={[{ label: 'duration', values: charted.map(({ durationMs }) => durationMs) }]}
            />
          </Card>
        </Grid>
      )}
      <TableCard
        label="Runs"
        rows={query}
        empty="No runs yet"
        columns={[
          {
            title: 'Run',
            cell: ({ number }) => (
              <Link page="pipelines" params={{ project, name, run: number }}>
                Run {number}
              </Link>
            ),
          },
          { title: 'Status', cell: ({ status }) => <Status value={status} /> },
          { title: 'Trigger', cell: ({ trigger }) => trigger },
          { title: 'Time', cell: ({ time }) => formatTime(time) },
          { title: 'Duration', cell: ({ durationMs }) => formatDuration(durationMs), numeric: true },
          { title: 'Read', cell: ({ read }) => count(read), numeric: true },
          { title: 'Written', cell: ({ written }) => count(written), numeric: true },
          { title: 'Rejected', cell: ({ rejected }) => count(rejected), numeric: true },
          { title: 'Alert', cell: ({ alert }) => alert },
        ]}
      />
    </Stack>
  )
}
