// The state of a run, and the pure decisions about its tasks.
import { isDeepStrictEqual } from 'node:util'
import { withOddValues } from '../execution/query-failure.ts'
import { dependenciesOf, taskOrder } from '../definition/graph.ts'
import { resultsOf } from './results.ts'
import { taskLogLinesMax } from './task-actor.ts'
import type { FaultRecord, Ref } from 'troupe'
import type { Endpoint, Params, Pipeline } from '../definition/pipeline.ts'
import type { Outcome } from '../execution/attempt.ts'
import type { Checkpoint } from '../execution/checkpoint.ts'
import type { Change } from './freshness.ts'
import type { Result } from './results.ts'
import type { LogLine, Progress } from './task-actor.ts'

/** Times that a pipeline task is restarted after losing its node. They do not count as failed attempts. */
const taskInterruptionsMax = 10

/** Warnings that the result of a pipeline run lists. */
const runWarningsMax = 10

export type RunStatus = 'queued' | 'running' | 'succeeded' | 'failed' | 'cancelled'

export interface TaskState extends Readonly<Outcome> {
  readonly status: 'pending' | 'running' | 'retrying' | 'succeeded' | 'failed' | 'skipped' | 'cancelled'
  readonly attempt: number
  readonly failures: number
  readonly interruptions: number
  readonly logs: readonly LogLine[]
  /** How many log lines of the current attempt have been recorded. */
  readonly logged?: number
  readonly node?: string | undefined
  readonly startedMs?: number
  readonly endedMs?: number | undefined
  readonly retryAtMs?: number
  /** What a running task waits for: a late response, or a rate limit with the time of its reset. */
  readonly waitingFor?: string | undefined
  /** It has failed with `rows-missing`, and a user has accepted that outcome. */
  readonly isAccepted?: boolean
}

export type Tasks = Readonly<Record<string, TaskState>>

export interface RunJob {
  readonly project: string
  readonly pipelineId: string
  readonly runId: string
  readonly number: number
  readonly pipeline: Pipeline
  readonly incremental: readonly string[]
  readonly isStrict?: boolean | undefined
  /** This rerun accepts the outcome of the tasks that have failed with `rows-missing`. */
  readonly accepts?: boolean | undefined
  readonly mailsResults?: boolean
  readonly params: Params
  readonly logicalMs: number
  readonly startedMs?: number
  readonly checkpoints: Readonly<Record<string, Checkpoint>>
  /** Receives `finished` with a `RunResult`. */
  readonly owner: Ref
}

export interface RunResult {
  readonly number: number
  readonly status: RunStatus
  readonly rowsRead: number
  readonly rowsWritten: number
  readonly rowsRejected: number
  /** The first warnings of the tasks, each after the name of its task. */
  readonly warnings?: readonly string[]
  readonly alerts?: readonly string[]
  /** The alerts that say that rows are missing. */
  readonly losses?: readonly string[]
  /** The sinks that keep rows in a fixed table, and had to create it. */
  readonly newTargets?: readonly string[]
  /** With `mailsResults`, after a success. */
  readonly results?: readonly Result[]
  /** After a successful rerun that has kept the rows of a source: when the first of them was read. */
  readonly readMs?: number
  /** After a success: the rows of each source and sink. */
  readonly changes?: readonly Change[] | undefined
  /** Its details name the `task`, and the `connection` and `file` if they are known. */
  readonly fault: FaultRecord | undefined
  /** A sink may have rows that the checkpoints do not cover yet, or that a new run would repeat. */
  readonly isPartlyLoaded: boolean
  readonly checkpoints: Readonly<Record<string, Checkpoint>>
}

export const isActive = ({ status }: TaskState): boolean =>
  ['pending', 'running', 'retrying'].includes(status)

export function withLog(task: TaskState, ...lines: readonly LogLine[]): TaskState {
  return { ...task, logs: [...task.logs, ...lines].slice(-taskLogLinesMax) }
}

function hasLoaded(pipeline: Pipeline, tasks: Tasks): boolean {
  return Object.entries(tasks).some(
    ([name, { attempt }]) => attempt > 0 && pipeline.tasks[name]?.write !== undefined,
  )
}

/** Without `idempotencyKey`, an entity recognizes a row only if the same run sends it again. */
function hasSentRows(pipeline: Pipeline, tasks: Tasks): boolean {
  return Object.entries(tasks).some(([name, { attempt, transferred }]) => {
    const { entityKey, idempotencyKey } = pipeline.tasks[name]?.write ?? {}
    return entityKey !== undefined && idempotencyKey === undefined && attempt > 0 && transferred !== 0
  })
}

/**
 * A rerun keeps the successful tasks whose definition and inputs are unchanged. It never repeats a successful sink,
 * and never replaces an incremental batch that a sink may have received. The rows that a sink has refused as
 * missing are read again, unless they are accepted.
 */
export function initialTasks(job: RunJob, earlier: RunJob | undefined, old: Tasks): Tasks {
  const tasks: Record<string, TaskState> = {}
  const pinned = earlier !== undefined && hasLoaded(earlier.pipeline, old) ? earlier.incremental : []
  const refused = Object.keys(old).filter((name) => old[name]?.fault?.code === 'rows-missing')
  const accepted = job.accepts === true ? refused : []
  const suspect = new Map(
    job.accepts === true ? [] : taskOrder(job.pipeline, refused, (task) => task.inputs ?? []),
  )
  for (const [name, spec] of taskOrder(job.pipeline)) {
    const before = old[name]
    const isCurrent =
      !suspect.has(name) &&
      isDeepStrictEqual(spec, earlier?.pipeline.tasks[name]) &&
      (spec.inputs ?? []).every((input) => tasks[input]?.status === 'succeeded')
    tasks[name] =
      before?.status === 'succeeded' && (isCurrent || spec.write !== undefined || pinned.includes(name))
        ? before
        : {
            status: 'pending',
            attempt: before?.attempt ?? 0,
            failures: 0,
            interruptions: 0,
            logs: before?.logs ?? [],
            transferred: spec.write === undefined ? undefined : before?.transferred,
            ...(accepted.includes(name) && { isAccepted: true }),
          }
  }
  return tasks
}

/** The tasks that start, are skipped or are cancelled now. */
export function schedule(pipeline: Pipeline, tasks: Tasks, isCancelled: boolean, nowMs: number): Tasks {
  const changes: Record<string, TaskState> = {}
  let free =
    (pipeline.parallelism ?? 4) - Object.values(tasks).filter(({ status }) => status === 'running').length
  for (const [name, spec] of taskOrder(pipeline)) {
    const task = tasks[name]
    if (task?.status !== 'pending' && task?.status !== 'retrying') continue
    const parents = dependenciesOf(spec).map((parent) => (changes[parent] ?? tasks[parent])?.status)
    if (isCancelled) changes[name] = { ...task, status: 'cancelled' }
    else if (parents.includes('failed') || parents.includes('skipped'))
      changes[name] = { ...task, status: 'skipped' }
    else if (
      free > 0 &&
      (task.retryAtMs ?? 0) <= nowMs &&
      parents.every((status) => status === 'succeeded')
    ) {
      free--
      const cleared = {
        logged: 0,
        node: undefined,
        waitingFor: undefined,
        endedMs: undefined,
        fault: undefined,
        rejected: undefined,
      }
      changes[name] = { ...task, ...cleared, status: 'running', attempt: task.attempt + 1, startedMs: nowMs }
    }
  }
  return changes
}

/** Another attempt would meet the same definition and data. */
const permanentFault =
  /^(source-edited|sql|sandbox|schema|rows|check|value|key|option|column|variable|library|path|python|pii)-/

/** @param progress null if the attempt was lost */
export function afterProgress(
  pipeline: Pipeline,
  name: string,
  before: TaskState,
  progress: Progress | null,
  nowMs: number,
): TaskState {
  if (progress === null) {
    const message = `Attempt ${before.attempt} was interrupted${before.node === undefined ? '' : ` on ${before.node}`}`
    const task = withLog({ ...before, interruptions: before.interruptions + 1 }, { atMs: nowMs, message })
    if (task.interruptions <= taskInterruptionsMax) return { ...task, status: 'pending' }
    const fault = { code: 'task-interrupted', message, hint: 'Check whether the task makes its node crash.' }
    return { ...task, status: 'failed', endedMs: nowMs, fault }
  }
  const { node, logs, outcome, waitingFor } = progress
  const task = withLog(
    { ...before, ...outcome, node, waitingFor, logged: logs.length },
    ...logs.slice(before.logged),
  )
  if (outcome === undefined) return task
  const { fault } = outcome
  if (fault === undefined) return { ...task, status: 'succeeded', endedMs: nowMs }
  if (fault.code === 'run-cancelled')
    return { ...task, status: 'cancelled', endedMs: nowMs, fault: undefined }

  const failed = { ...task, failures: task.failures + 1, endedMs: nowMs }
  const own = pipeline.tasks[name]?.retry
  const { attemptsMax = 3, delayMs = 1000, factor = 2 } = { ...pipeline.retry, ...own }
  if (failed.failures >= attemptsMax || permanentFault.test(fault.code))
    return { ...failed, status: 'failed' }
  const waitMs = Math.round(Math.min(delayMs * factor ** task.failures, Math.max(delayMs, 3_600_000)))
  const message = `Attempt ${task.attempt} failed, retrying in ${waitMs} ms: ${fault.message}`
  return withLog({ ...failed, status: 'retrying', retryAtMs: nowMs + waitMs }, { atMs: nowMs, message })
}

function keepsRows(write: Endpoint = {}): boolean {
  return /^(append|upsert)$/.test(String(write['mode'])) && !JSON.stringify(write).includes('${')
}

/** Where a task has failed, without data or addresses. */
function placeOf(pipeline: Pipeline, task: string, { details }: FaultRecord): Record<string, string> {
  const { read, write } = pipeline.tasks[task] ?? {}
  const { connection, connector, path } = read ?? write ?? {}
  const isFile = connection === undefined && connector?.startsWith('http') !== true
  const file = details?.['file'] ?? (isFile ? path : undefined)
  return { task, ...(connection !== undefined && { connection }), ...(typeof file === 'string' && { file }) }
}

function changeOf(pipeline: Pipeline, task: string, { content, startedMs = 0 }: TaskState): Change[] {
  if (content === undefined) return []
  const { modifiedMs = startedMs, ...rows } = content
  const isSource = pipeline.tasks[task]?.read !== undefined
  return [{ ...rows, task, isSource, changedMs: Math.min(Math.floor(modifiedMs), startedMs) }]
}

export function resultOf(
  { number, pipeline, incremental, mailsResults, startedMs = 0 }: RunJob,
  tasks: Tasks,
  isCancelled: boolean,
): RunResult {
  const entries = Object.entries(tasks)
  const rowsOf = (kind: 'read' | 'write'): number =>
    entries.reduce(
      (sum, [name, { output, transferred }]) =>
        sum + (pipeline.tasks[name]?.[kind] ? (transferred ?? output?.rows ?? 0) : 0),
      0,
    )
  const isSuccess = entries.every(([, { status }]) => status === 'succeeded')
  const [name, failed] = entries.find(([, { status }]) => status === 'failed') ?? []
  const unsuccessful = isCancelled ? 'cancelled' : 'failed'
  const linesOf = (kind: 'losses' | 'alerts' | 'warnings'): string[] =>
    entries.flatMap(([task, state]) => (state[kind] ?? []).map((line) => `${task}: ${line}`))
  const readMs = Math.min(
    ...entries.flatMap(([task, state]) => (pipeline.tasks[task]?.read ? (state.startedMs ?? []) : [])),
  )
  const losses = linesOf('losses').slice(0, runWarningsMax)
  const afterLosses = (lines: readonly string[]): string[] =>
    [...new Set([...losses, ...lines])].slice(0, runWarningsMax)
  return {
    number,
    status: isSuccess ? 'succeeded' : unsuccessful,
    rowsRead: rowsOf('read'),
    rowsWritten: rowsOf('write'),
    rowsRejected: entries.reduce((sum, [, { rejected }]) => sum + (rejected?.rows ?? 0), 0),
    warnings: afterLosses(linesOf('warnings')),
    alerts: afterLosses(linesOf('alerts')),
    ...(losses.length > 0 && { losses }),
    ...(isSuccess && mailsResults === true && { results: resultsOf(pipeline, tasks) }),
    ...(isSuccess && readMs < startedMs && { readMs }),
    ...(isSuccess && { changes: entries.flatMap(([task, state]) => changeOf(pipeline, task, state)) }),
    newTargets: entries.flatMap(([task, { isTargetNew }]) =>
      isTargetNew && keepsRows(pipeline.tasks[task]?.write) ? task : [],
    ),
    fault: failed?.fault && {
      code: failed.fault.code,
      message: `${name}: ${withOddValues(failed.fault, pipeline, name ?? '', (task) => tasks[task]?.oddValues)}`,
      hint: failed.fault.hint,
      details: placeOf(pipeline, name ?? '', failed.fault),
    },
    isPartlyLoaded:
      !isSuccess && ((incremental.length > 0 && hasLoaded(pipeline, tasks)) || hasSentRows(pipeline, tasks)),
    checkpoints: Object.fromEntries(
      entries.flatMap(([task, { checkpoint }]) => (isSuccess && checkpoint ? [[task, checkpoint]] : [])),
    ),
  }
}
