// The types of a pipeline definition.
import type { PiiType } from '../../shared/pii/detect.ts'
import type { PiiAction } from '../../shared/pii/redact.ts'

/** Tasks in one pipeline. */
export const pipelineTasksMax = 500

/** Names of projects, pipelines, tasks and connections. */
export const namePattern = /^[A-Za-z][\w-]{0,47}$/

/** A source or sink: a named connection, a connector or a file path, with the connector's options. */
export interface Endpoint {
  readonly connector?: string
  readonly connection?: string
  readonly [option: string]: unknown
}

/** Every rule that is set must hold. Apart from `notNull`, rules accept null. */
export interface CheckRule {
  readonly column?: string
  readonly notNull?: boolean
  /** `true` for `column`, or a list of columns. The first row with a value passes. */
  readonly unique?: boolean | readonly string[]
  readonly min?: number | string
  readonly max?: number | string
  readonly pattern?: string
  readonly oneOf?: readonly (string | number | boolean)[]
  readonly sql?: string
  /** Replaces the generated reason. */
  readonly name?: string
}

export interface CheckSpec {
  readonly rules?: readonly CheckRule[]
  readonly rowsMin?: number
  readonly rowsMax?: number
  /** Default `fail`. `reject` passes on the valid rows, and `warn` all rows. */
  readonly onFailure?: 'fail' | 'reject' | 'warn'
}

export interface RedactSpec {
  /** What to do with whole columns. */
  readonly columns?: Readonly<Record<string, PiiAction>>
  /** Columns to search for personal data. Default: all others that can contain any. */
  readonly scan?: readonly string[]
  readonly action?: PiiAction
  readonly types?: readonly PiiType[]
}

export interface RetrySpec {
  readonly attemptsMax?: number
  readonly delayMs?: number
  readonly factor?: number
}

/** A task has exactly one of these. */
export const taskKinds = [
  'read',
  'sql',
  'javascript',
  'python',
  'redact',
  'check',
  'write',
  'waitMs',
] as const
export type TaskKind = (typeof taskKinds)[number]

export interface TaskSpec {
  readonly description?: string
  /** Tasks whose rows this task receives. SQL sees them as tables. */
  readonly inputs?: readonly string[]
  /** Further tasks that must succeed first. */
  readonly after?: readonly string[]
  readonly read?: Endpoint
  readonly sql?: string
  /**
   * The script gets numbers that it would round as strings, with a warning, so compute with `BigInt(row.n)`. The task
   * fails if `+` adds in some rows of a column and joins digits in others.
   */
  readonly javascript?: string
  readonly python?: string
  readonly redact?: RedactSpec
  readonly check?: CheckSpec
  readonly write?: Endpoint
  readonly waitMs?: number
  /** When the columns of a source change: `warn` (default), `fail`, `add` new ones only, or `keep` the old ones. */
  readonly drift?: 'warn' | 'fail' | 'add' | 'keep'
  /** The task fails with more rejected rows. Default 0, unless a check has `onFailure`. */
  readonly rejectedMax?: number
  /** The query's joins and totals are meant for the rows of one run of an incremental source. */
  readonly perRun?: boolean
  /** A sink may replace its target's rows with none, or a source may have none. */
  readonly allowEmpty?: boolean
  /** Overrides the pipeline's `retry`. */
  readonly retry?: RetrySpec
  /** Overrides the pipeline's `timeoutMs`. */
  readonly timeoutMs?: number
  /** For the task's SQL, which spills to disk beyond it; default 512. */
  readonly memoryMiB?: number
}

export type Params = Readonly<Record<string, string | number | boolean>>

export interface Pipeline {
  /** The version of this format. */
  readonly format?: 1
  readonly name: string
  /** Shown instead of the name, in any script. */
  readonly title?: string
  readonly description?: string
  /** For the dates of its SQL, the times in its exports, and its schedule. Default UTC. */
  readonly timeZone?: string
  /**
   * After downtime, `catchUp` is `once` to run the latest missed time, `each` to run all, or `skip` to run none. The
   * next run's warnings list skipped times.
   */
  readonly schedule?: {
    readonly cron: string
    readonly timeZone?: string
    readonly catchUp?: 'once' | 'each' | 'skip'
  }
  /** Defaults for `${params.NAME}`. */
  readonly params?: Params
  /** For runs without a server. A server uses the project's connections of the same names. */
  readonly connections?: Readonly<Record<string, Endpoint>>
  /** Tasks at once; default 4. The runs of one pipeline never overlap. */
  readonly parallelism?: number
  /** Default `{ attemptsMax: 3, delayMs: 1000, factor: 2 }`. Errors in SQL and failed checks are not retried. */
  readonly retry?: RetrySpec
  /** For each attempt of a task; default one hour. */
  readonly timeoutMs?: number
  readonly tasks: Readonly<Record<string, TaskSpec>>
}

export interface Issue {
  readonly severity: 'error' | 'warning'
  /** Such as `tasks.orders.sql`. */
  readonly path: string
  readonly message: string
  readonly line?: number
}

/** Types a pipeline that is written in TypeScript. Export the result as the default. */
export function definePipeline(pipeline: Pipeline): Pipeline {
  return pipeline
}

export function scheduleZoneOf({ schedule, timeZone }: Pipeline): string {
  return schedule?.timeZone ?? timeZone ?? 'UTC'
}

export function kindOf(task: TaskSpec): TaskKind {
  return taskKinds.find((kind) => task[kind] !== undefined) ?? 'waitMs'
}

export function formatIssue({ path, message, line }: Issue): string {
  return [line === undefined ? '' : `line ${line}`, path, message].filter((part) => part !== '').join(': ')
}
