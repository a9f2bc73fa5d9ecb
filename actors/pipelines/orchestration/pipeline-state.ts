// The journaled state of a pipeline: its current version, checkpoints, queue and recent runs.
import type { FaultRecord } from 'troupe'
import type { Params, Pipeline } from '../definition/pipeline.ts'
import type { Checkpoint } from '../execution/checkpoint.ts'
import type { Verification } from '../verification/verify.ts'
import type { Change } from './freshness.ts'
import type { RunResult, RunStatus } from './run-state.ts'

/** Versions that a pipeline keeps. */
const pipelineVersionsMax = 100
/** Characters in all kept versions of a pipeline. */
const pipelineHistoryLengthMax = 2_000_000

export interface Version {
  readonly version: number
  readonly text: string
  readonly author: string
  readonly message?: string | undefined
  readonly savedMs: number
}

export interface RunSummary {
  readonly number: number
  readonly status: RunStatus
  readonly trigger: 'manual' | 'schedule' | 'webhook' | 'backfill'
  readonly caller: string
  readonly params: Params
  readonly logicalMs: number
  /** The scheduled times from this one until `logicalMs` have no run. */
  readonly skippedFromMs?: number
  /** Deduplicates the trigger. */
  readonly requestId?: string | undefined
  /** Set at the first start. */
  readonly runId?: string
  readonly version?: number
  readonly startedMs?: number
  /** See `RunResult`. */
  readonly readMs?: number
  readonly changes?: readonly Change[] | undefined
  readonly endedMs?: number | undefined
  readonly rowsRead?: number
  readonly rowsWritten?: number
  readonly rowsRejected?: number
  /** Assumptions about the data, and rows that were left out. */
  readonly warnings?: readonly string[]
  readonly fault?: FaultRecord | undefined
  /** Its latest rerun accepts missing rows. */
  readonly accepts?: boolean | undefined
  /** Its stored rows have been removed. */
  readonly isExpired?: boolean
  /** Descriptions of unusual volume or duration. */
  readonly anomalies?: readonly string[]
  /** The last comparison of sinks and sources while this was the latest run. */
  readonly verification?: Verification | undefined
}

export interface Settings {
  isDeleted: boolean
  isPaused: boolean
  nextMs: number | undefined
  /** The first skipped time that no run has reported yet. */
  skippedFromMs?: number | undefined
  webhookHash: string | undefined
  /** Email addresses that get this pipeline's alerts, besides the configured targets. */
  recipients?: readonly string[]
  /** Email addresses that get the result of each successful run. */
  resultRecipients?: readonly string[]
  /** Where the recipients reach the inspector. */
  origin?: string
  checkpoints: Readonly<Record<string, Checkpoint>>
  /** This run must succeed before another starts, or the next would load its rows again. */
  partlyLoaded: number | undefined
}

export interface PipelineState extends Settings {
  readonly project: string
  readonly name: string
  /** Distinguishes equally named pipelines of different installations in slots and sessions. */
  id: string
  current:
    | {
        readonly pipeline: Pipeline
        readonly incremental: readonly string[]
        /** Decided by the first save. See `ReadContext`. */
        readonly isStrict?: boolean | undefined
      }
    | undefined
  versions: readonly Version[]
  runs: readonly RunSummary[]
  lastNumber: number
  /** The first run that has failed since the last success. */
  failingSince?: number | undefined
  totals: Readonly<Record<string, number>>
}

export function initialState(key: string): PipelineState {
  const [project = '', name = ''] = key.split('.')
  return {
    project,
    name,
    id: '',
    current: undefined,
    versions: [],
    runs: [],
    lastNumber: 0,
    totals: {},
    isDeleted: false,
    isPaused: false,
    nextMs: undefined,
    webhookHash: undefined,
    checkpoints: {},
    partlyLoaded: undefined,
  }
}

function runChanged(state: PipelineState, change: Partial<RunSummary> & { number: number }): void {
  const index = state.runs.findIndex(({ number }) => number === change.number)
  const run = state.runs[index]
  if (run !== undefined) state.runs = state.runs.with(index, { ...run, ...change })
}

export const pipelineEvents = {
  saved(
    state: PipelineState,
    { id, current, version }: Pick<PipelineState, 'id' | 'current'> & { version: Version },
  ): void {
    const versions = [...state.versions, version].slice(-pipelineVersionsMax)
    while (versions.reduce((sum, { text }) => sum + text.length, 0) > pipelineHistoryLengthMax)
      versions.shift()
    Object.assign(state, { id, current, versions })
  },
  changed(state: PipelineState, settings: Partial<Settings>): void {
    Object.assign(state, settings)
  },
  queued(state: PipelineState, runs: readonly RunSummary[]): void {
    state.runs = [...state.runs, ...runs]
    state.lastNumber += runs.length
  },
  runChanged,
  finished(
    state: PipelineState,
    result: RunResult & { endedMs: number; anomalies: readonly string[] },
  ): void {
    const { checkpoints, isPartlyLoaded, ...summary } = result
    const before = state.runs.find(({ number }) => number === result.number)
    const totals = { ...state.totals, [result.status]: (state.totals[result.status] ?? 0) + 1 }
    for (const name of ['rowsRead', 'rowsWritten', 'rowsRejected'] as const) {
      totals[name] = (totals[name] ?? 0) + Math.max(0, result[name] - (before?.[name] ?? 0))
    }
    runChanged(state, summary)
    state.totals = totals
    // The rerun of an old run does not begin or end the failures of the newest ones.
    if (!isOutdated(result, state.runs)) {
      if (result.status === 'failed') state.failingSince ??= result.number
      if (result.status === 'succeeded') state.failingSince = undefined
    }
    const replaced = new Set(Object.values(checkpoints).map(({ replaces }) => replaces))
    const kept = Object.entries(state.checkpoints).filter(([task]) => !replaced.has(task))
    state.checkpoints = { ...Object.fromEntries(kept), ...checkpoints }
    state.partlyLoaded = isPartlyLoaded ? result.number : undefined
  },
  forgotten(state: PipelineState, number: number): void {
    state.runs = state.runs.filter((run) => run.number !== number)
  },
}

/** Whether a newer run has succeeded. */
export function isOutdated({ number }: Pick<RunSummary, 'number'>, runs: readonly RunSummary[]): boolean {
  return runs.some((other) => other.status === 'succeeded' && other.number > number)
}

export function isFinished({ status }: Pick<RunSummary, 'status'>): boolean {
  return status !== 'queued' && status !== 'running'
}

export function durationOf({
  startedMs,
  endedMs,
}: {
  startedMs?: number
  endedMs?: number | undefined
}): number {
  return startedMs === undefined || endedMs === undefined ? 0 : Math.round(endedMs - startedMs)
}
