// A dry run for a person who must approve a pipeline: it also checks the queries, and computes the effect on the targets.
import { isDeepStrictEqual } from 'node:util'
import { Fault } from 'troupe'
import { ruleOf } from '../connectors/load-rule.ts'
import { cursorOf, sourcesOf, taskOrder } from '../definition/graph.ts'
import { resolveParams, substitute, substituteSql, variablesOf } from '../definition/variables.ts'
import { evaluate } from '../execution/dry-run.ts'
import { isIncremental, resolveEndpoint } from '../execution/endpoint.ts'
import { localEnvironment } from '../execution/environment.ts'
import { inWorkspace } from '../execution/inspect.ts'
import { exposeInputs } from '../transforms/sql.ts'
import {
  changesText,
  rowChanges,
  scheduleText,
  storedMatches,
  warnOfLostRows,
  warnOfNewColumns,
} from './effect.ts'
import { queryWarnings } from './query-checks.ts'
import { scheduleZoneOf } from '../definition/pipeline.ts'
import type { Row, Table } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'
import type { Endpoint, Pipeline } from '../definition/pipeline.ts'
import type { DryRun, DryRunOptions, Evaluation } from '../execution/dry-run.ts'

/** The first rows of the result, or the first error, for a reader who must not see all data of the sources. */
export interface Masked {
  readonly rows: Row[]
  readonly error?: string
}

export interface ReviewOptions extends DryRunOptions {
  /** The next run will start at checkpoints that this review ignores. */
  readonly ignoresCheckpoints?: boolean
  /** The saved definition that this one revises. */
  readonly deployed?: Pipeline | undefined
  mask(workspace: Workspace, evaluation: Evaluation): Promise<Masked>
}

export interface Review extends DryRun {
  /** Signs that a query answers another question than intended. They quote no data. */
  readonly doubts: string[]
  readonly warnings: string[]
  /** Undefined if masking failed. */
  readonly masked: Masked | undefined
  /** Such as `sales.db, table days (append): adds 6 rows, deletes 0, runs daily at 06:00 UTC`. */
  readonly effect: string
}

/** Rejects with `inspection-expired` if the dry run times out. A check that times out becomes a warning. */
export async function reviewPipeline(pipeline: Pipeline, options: ReviewOptions): Promise<Review> {
  const { environment = localEnvironment(), signal } = options
  const variables = variablesOf(pipeline, resolveParams(pipeline), 0, Date.now())
  const doubts = new Set<string>()
  const warnings: string[] = []
  let masked: Masked | undefined
  const effects: string[] = []

  async function attempt<T>(
    what: string,
    action: (workspace: Workspace) => Promise<T>,
  ): Promise<T | undefined> {
    try {
      return await inWorkspace({ environment, signal }, async (workspace) => {
        const result = await action(workspace)
        warnings.push(...workspace.warnings)
        return result
      })
    } catch (error) {
      signal?.throwIfAborted()
      if (!Fault.is(error)) throw error
      warnings.push(`Cannot ${what}: ${error.message}`)
      return undefined
    }
  }

  async function readsIncrements(task: string): Promise<boolean> {
    for (const [source] of sourcesOf(pipeline, task)) {
      const read = pipeline.tasks[source]?.read
      if (read && isIncremental(await resolveEndpoint(read, 'read', { environment, variables }))) return true
    }
    return false
  }

  async function warnOfKeptRows(target: string, write: Endpoint, rows: Table): Promise<void> {
    const { matched = 0, unmatched = 0 } =
      (await attempt(`compare the rows of ${target}`, async (workspace) => {
        await warnOfNewColumns(workspace, write, rows, environment)
        return storedMatches(workspace, write, rows, environment)
      })) ?? {}
    if (write['mode'] === 'append' && matched > 0 && options.ignoresCheckpoints !== true)
      warnings.push(`The next run appends rows that ${target} already has (${matched})`)
    if (write['mode'] === 'upsert' && unmatched > 0 && options.checkpoints === undefined)
      warnings.push(`Stored rows that the result lacks stay in ${target} (${unmatched})`)
  }

  async function warnOfQuery(name: string, sql: string): Promise<void> {
    const { timeZone = 'UTC' } = pipeline.schedule ?? {}
    if (pipeline.timeZone === undefined && timeZone !== 'UTC' && /\b(current_date|today\(\))/i.test(sql))
      doubts.add(`The query's current date is in UTC. Use \${run.date} for the date in ${timeZone}`)
    if (!(await readsIncrements(name))) return
    if (
      /\b(SELECT\s+DISTINCT|LIMIT\s+\d|OVER\s*\(|GROUP\s+BY)|\(\s*SELECT\s+(sum|avg|min|max|count)\b/i.test(
        sql,
      )
    )
      warnings.push(
        `With a cursor, the totals, windows, DISTINCT and LIMIT of "${name}" cover only the new rows of each run`,
      )
  }

  /** Rows that something else has written, or that came from earlier increments, are not computed again. */
  async function recomputesOwnRows(name: string): Promise<boolean> {
    const { deployed } = options
    const write = pipeline.tasks[name]?.write
    return (
      Object.values(deployed?.tasks ?? {}).some((task) => isDeepStrictEqual(task.write, write)) &&
      !(await readsIncrements(name))
    )
  }

  async function reviewSink(name: string, write: Endpoint, rows: Table): Promise<void> {
    const { path, table, mode = 'replace' } = write as Record<string, string | undefined>
    const target = `${path ?? write.connection ?? name}${table === undefined ? '' : `, table ${table}`}`
    if (mode === 'upsert' && mayHashKey(pipeline, write['key'] as string[])) {
      // A dry run does not have the project's hash key.
      effects.push(`${target} (upsert): adds or updates ${rows.rows} rows, deletes 0`)
      warnings.push(
        `A hashed key cannot be compared before a run. Rows that ${target} has under unhashed keys stay beside the new rows`,
      )
      return
    }
    const changes = await attempt(`count the changes to ${target}`, async (workspace) => {
      const sink = await resolveEndpoint(write, 'write', { environment, variables })
      const [, { version }] = await ruleOf(workspace, rows, sink, cursorOf(pipeline, name))
      return rowChanges(
        workspace,
        { ...write, ...(typeof version === 'string' && { version }) },
        rows,
        environment,
      )
    })
    effects.push(
      `${target} (${mode}): ${changes ? changesText(changes) : `writes ${rows.rows} rows, may delete stored rows`}`,
    )
    if (changes && mode !== 'replace') await warnOfKeptRows(target, write, rows)
    if (changes?.deleted) {
      const position = warnings.length
      const hasAllRows = await attempt(`compare the rows of ${target}`, (workspace) =>
        warnOfLostRows(workspace, write, rows, environment),
      )
      const warning = `Each run replaces ${target}. The next run deletes its ${changes.deleted} stored rows`
      if (hasAllRows !== true || !(await recomputesOwnRows(name))) warnings.splice(position, 0, warning)
    }
    const hasTotals = taskOrder(pipeline, [name]).some(([, { sql = '' }]) => /\bGROUP\s+BY\b/i.test(sql))
    if (mode === 'upsert' && hasTotals)
      warnings.push(
        `If a corrected row leaves a group empty, the group's old total stays in ${target}. The mode replace recomputes all totals`,
      )
    const isDated = /\$\{run\.|current_date|today\(|now\(/i.test(JSON.stringify(pipeline.tasks))
    if (mode === 'append' && !isDated && !(await readsIncrements(name)))
      warnings.push(
        `Each run reads its whole sources, so a row that stays in them is appended to ${target} again`,
      )
  }

  async function finish(evaluation: Evaluation): Promise<void> {
    masked = await attempt('mask the sample', (workspace) => options.mask(workspace, evaluation))
  }

  const tasks = await evaluate(
    pipeline,
    'dry-run',
    { ...options, finish },
    async (name, { inputs, rows, warnings: taskWarnings }) => {
      const { sql, write } = pipeline.tasks[name] ?? {}
      warnings.push(...taskWarnings)
      if (write) await reviewSink(name, substitute(write, variables) as Endpoint, rows)
      if (sql === undefined) return
      await warnOfQuery(name, sql)
      await attempt(`check the filters and joins of "${name}"`, async (workspace) => {
        await workspace.useTimeZone(pipeline.timeZone)
        await exposeInputs(workspace, inputs)
        const readOnce = new Set<string>()
        for (const input of inputs.keys()) if (await readsIncrements(input)) readOnce.add(input)
        for await (const doubt of queryWarnings(workspace, substituteSql(sql, variables), readOnce))
          doubts.add(doubt)
      })
    },
  )
  return {
    isSuccess: tasks.every(({ status }) => status === 'succeeded'),
    tasks,
    masked,
    doubts: [...doubts],
    warnings: [...new Set(warnings)],
    effect: `${effects.join('; ') || 'Writes nothing'}, ${scheduleText(pipeline.schedule && { ...pipeline.schedule, timeZone: scheduleZoneOf(pipeline) })}`,
  }
}

function mayHashKey({ tasks }: Pipeline, key: readonly string[]): boolean {
  return Object.values(tasks).some(({ redact }) =>
    key.some((name) => (redact?.columns?.[name] ?? redact?.action) === 'hash'),
  )
}
