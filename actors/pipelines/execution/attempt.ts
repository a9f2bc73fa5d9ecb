// One attempt of a task in a real run: it fetches the inputs, does the work and stores the results.
import { randomUUID } from 'node:crypto'
import { Fault } from 'troupe'
import { changeColumn, scan } from '../data/columns.ts'
import { Workspace } from '../data/workspace.ts'
import { openBatch } from '../storage/artifact-store.ts'
import { contentOf } from './content.ts'
import { resolveEndpoint, withDriver } from './endpoint.ts'
import { inWorkspace } from './inspect.ts'
import { checkRejected, performTask } from './perform-task.ts'
import { AttemptTimeout } from './attempt-timeout.ts'
import type { FaultRecord } from 'troupe'
import type { Table } from '../data/columns.ts'
import type { Consumers } from '../definition/graph.ts'
import type { Params, Pipeline, TaskSpec } from '../definition/pipeline.ts'
import type { Batch } from '../storage/artifact-store.ts'
import type { BaselineContext } from './baseline.ts'
import type { Content } from './content.ts'
import type { Environment } from './environment.ts'
import type { Checkpoint, Checkpoints } from './checkpoint.ts'
import type { ConnectorContext, Driver, ReadContext } from '../connectors/connector.ts'

/** Time for one attempt of a pipeline task. */
const taskTimeoutMsDefault = 3_600_000

/** Files that the status of a pipeline task lists. */
const taskFilesMax = 1_000

export function timeoutOf(pipeline: Pipeline, task: TaskSpec): Pick<TaskJob, 'timeoutMs'> {
  return { timeoutMs: task.timeoutMs ?? pipeline.timeoutMs ?? taskTimeoutMsDefault + (task.waitMs ?? 0) }
}

export interface TaskJob
  extends
    Pick<ReadContext, 'isStrict'>,
    Pick<BaselineContext, 'onMissing' | 'isIncrement' | 'emptiedSources'> {
  readonly project: string
  readonly name: string
  readonly task: TaskSpec
  readonly taskId: string
  readonly groupId?: string
  /** Unique to the run. It is also the folder of the run's artifacts. */
  readonly runId: string
  readonly inputs: Readonly<Record<string, Batch | undefined>>
  readonly connections: Pipeline['connections']
  readonly params: Params
  readonly variables: Params
  readonly checkpoint: Checkpoint | undefined
  readonly formerCheckpoints?: Checkpoints | undefined
  readonly consumers?: Consumers | undefined
  readonly sourceCursor?: string | undefined
  readonly timeoutMs: number
  readonly timeZone?: string | undefined
}

export interface Outcome {
  output?: Batch | undefined
  rejected?: Batch | undefined
  /** The rows that a source has read, or that a sink has written even if it has then failed. */
  transferred?: number | undefined
  checkpoint?: Checkpoint | undefined
  warnings?: readonly string[] | undefined
  alerts?: readonly string[]
  /** See `Workspace`. */
  losses?: readonly string[]
  oddValues?: readonly (readonly [column: string, sentence: string])[]
  /** The last of the files that a source has read. */
  files?: readonly string[]
  isTargetNew?: boolean
  /** Of a source or a sink. */
  content?: Content
  fault?: FaultRecord | undefined
}

/** A failure is part of the outcome. */
export async function runAttempt(
  job: TaskJob,
  environment: Environment,
  cancel: AbortSignal,
  log: (message: string) => void,
  onWait?: (reason: string | undefined) => void,
): Promise<Outcome> {
  const { name, task, timeoutMs } = job
  using timeout = new AttemptTimeout(timeoutMs)
  const signal = AbortSignal.any([cancel, timeout.signal])
  const outcome: Outcome = {}
  const waits: { quota?: string | undefined; response?: string | undefined } = {}
  try {
    await using workspace = new Workspace({
      signal,
      log,
      onWait(reason) {
        if (reason === undefined) timeout.resume()
        else timeout.pause()
        waits.quota = reason
        onWait?.(waits.quota ?? waits.response)
      },
      onLate(reason) {
        waits.response = reason
        onWait?.(waits.quota ?? waits.response)
      },
      memoryMiB: task.memoryMiB,
      parent: environment.temporaryFolder,
    })
    const store = await environment.store()
    const inputs = new Map<string, Table>()
    for (const [input, batch] of Object.entries(job.inputs)) {
      if (batch !== undefined) inputs.set(input, await openBatch(store, batch, workspace))
    }
    async function keep(table: Table | undefined): Promise<Batch | undefined> {
      if (table === undefined) return undefined
      for (const [input, { file }] of inputs) if (file === table.file) return job.inputs[input]
      // An attempt that was given up may still be running, so no two attempts share a key.
      const key = `${job.runId}/${name}-${randomUUID()}.parquet`
      await store.put(key, table.file)
      return { key, columns: table.columns, rows: table.rows }
    }
    const loadId = `${job.runId}/${name}`
    let modifiedMs: number | undefined
    const result = await performTask(task, {
      ...job,
      mode: 'run',
      workspace,
      environment,
      store,
      inputs,
      loadId,
      onFiles: (names) => void (outcome.files = names.slice(-taskFilesMax)),
      onModified: (atMs) => void (modifiedMs = atMs),
      onWritten: (rows) => void (outcome.transferred = (outcome.transferred ?? 0) + rows),
    })
    const rejected = await workspace.rejectedRows()
    outcome.rejected = await keep(rejected)
    // The output of a sink is its input, which includes the rows that it has rejected.
    if (task.write !== undefined)
      outcome.transferred = (await rowCount(workspace, result.table)) - (rejected?.rows ?? 0)
    await checkRejected(task, workspace, rejected, result.toleratesRejected)
    if (task.read !== undefined) outcome.transferred = await rowCount(workspace, result.table)
    if ((task.read ?? task.write) !== undefined && result.table !== undefined)
      outcome.content = {
        ...(await contentOf(workspace, result.table, job.isIncrement === true)),
        modifiedMs,
      }
    outcome.output = await keep(result.table)
    outcome.checkpoint = result.checkpoint
    if (workspace.warnings.length > 0) outcome.warnings = workspace.warnings
    if (workspace.alerts.length > 0) outcome.alerts = workspace.alerts
    if (workspace.losses.length > 0) outcome.losses = workspace.losses
    if (workspace.oddValues.size > 0) outcome.oddValues = [...workspace.oddValues]
    if (workspace.isTargetNew) outcome.isTargetNew = true
  } catch (error) {
    outcome.fault = Fault.wrap(
      signal.aborted ? signal.reason : error,
      'task-failed',
      `Cannot run "${name}"`,
    ).toJSON()
  }
  return outcome
}

/** The marker that begins a snapshot is not one of its rows. */
async function rowCount(workspace: Workspace, table: Table | undefined): Promise<number> {
  if (table?.columns.some(({ isCaptured }) => isCaptured === true) !== true) return table?.rows ?? 0
  return Number(
    await workspace.value(
      `SELECT count(*) FROM ${scan(table)} WHERE ${changeColumn} IS DISTINCT FROM 'truncate'`,
    ),
  )
}

type Options = Readonly<Record<string, unknown>>
type SourceJob = Pick<TaskJob, 'task' | 'taskId' | 'connections' | 'variables'>

/** Confirms a position to a source or, without a position, frees what the source keeps for the task. */
export function settleSource(
  job: SourceJob,
  position: unknown,
  environment: Environment,
  signal: AbortSignal,
): Promise<void> {
  return withSource(job, environment, signal, (driver, options, context) =>
    position === undefined ? driver.release?.(options, context) : driver.commit?.(options, position, context),
  )
}

export function resumeSource(job: SourceJob, environment: Environment, signal: AbortSignal): Promise<void> {
  return withSource(job, environment, signal, (driver, options, context) => driver.resume?.(options, context))
}

function withSource(
  job: SourceJob,
  environment: Environment,
  signal: AbortSignal,
  action: (driver: Driver<Options>, options: Options, context: ConnectorContext) => Promise<void> | undefined,
): Promise<void> {
  return inWorkspace({ environment, signal }, async (workspace) => {
    const source = await resolveEndpoint(job.task.read ?? {}, 'read', { ...job, environment })
    const context = { workspace, taskId: job.taskId, store: await environment.store() }
    await withDriver(source, workspace.signal, (driver, options) => action(driver, options, context))
  })
}
