// Runs a pipeline in this process without writing, consuming or storing anything.
import { copyFile } from 'node:fs/promises'
import { Fault } from 'troupe'
import { scan } from '../data/columns.ts'
import { hasUnknownColumns, tableOf } from '../data/records.ts'
import { Workspace } from '../data/workspace.ts'
import { consumersOf, taskOrder, transformsForFileNames } from '../definition/graph.ts'
import { resolveParams, variablesOf } from '../definition/variables.ts'
import { formerCheckpoints } from './checkpoint.ts'
import { localEnvironment } from './environment.ts'
import { inspecting } from './inspect.ts'
import { checkRejected, performTask } from './perform-task.ts'
import { withOddValues } from './query-failure.ts'
import type { FaultRecord } from 'troupe'
import type { Column, Row, Table } from '../data/columns.ts'
import type { Params, Pipeline, TaskSpec } from '../definition/pipeline.ts'
import type { InspectOptions } from './inspect.ts'
import type { TaskContext } from './perform-task.ts'
import type { Checkpoint } from './checkpoint.ts'

/** Rows that a dry run or validation reads from each source. */
const sampleRowsDefault = 10_000
const copySampleRows = 1000

export interface DryRunOptions extends InspectOptions {
  /** Replaces the results of these tasks. Without `columns`, the types are inferred. */
  readonly given?:
    | Readonly<Record<string, { readonly rows: readonly Row[]; readonly columns?: readonly Column[] }>>
    | undefined
  readonly sourceRows?: number | undefined
  readonly params?: Params | undefined
  readonly checkpoints?: Readonly<Record<string, Checkpoint>> | undefined
}

export interface DryRunTask {
  readonly name: string
  status: 'succeeded' | 'failed' | 'skipped'
  columns: readonly Column[]
  /** The first `limit` rows. For a sink, the rows that it would write. */
  rows: Row[]
  rowCount: number
  rejected: Row[]
  readonly logs: string[]
  fault?: FaultRecord
}

export interface DryRun {
  readonly isSuccess: boolean
  /** In the order of execution. */
  readonly tasks: readonly DryRunTask[]
}

/** A failing task is reported in the result. Rejects with `inspection-expired` or `params-invalid`. */
export async function dryRunPipeline(pipeline: Pipeline, options: DryRunOptions = {}): Promise<DryRun> {
  const tasks = await evaluate(pipeline, 'dry-run', options)
  return { isSuccess: tasks.every(({ status }) => status === 'succeeded'), tasks }
}

/** The tables stay valid until the evaluation ends. */
interface TaskOutcome {
  readonly inputs: ReadonlyMap<string, Table>
  readonly rows: Table
  readonly warnings: readonly string[]
}

export interface Evaluation {
  readonly tasks: readonly DryRunTask[]
  /** The results of the tasks that succeeded. */
  readonly tables: ReadonlyMap<string, Table>
}

export interface EvaluateOptions extends DryRunOptions {
  /** A failed query names the values that made its columns text. Off by default, because models read some faults. */
  readonly namesOddValues?: boolean
  /** The results of tasks that are skipped. */
  readonly givenTables?: ReadonlyMap<string, Table>
  /** Called after the last task, before the tables are deleted. */
  readonly finish?: ((evaluation: Evaluation) => Promise<void>) | undefined
}

/** With `review`, a cursor reacts to an edit of later tasks as it would in a real run. */
export function evaluate(
  pipeline: Pipeline,
  mode: 'dry-run' | 'validate',
  options: EvaluateOptions,
  review?: (task: string, outcome: TaskOutcome) => Promise<void>,
): Promise<DryRunTask[]> {
  const { environment = localEnvironment(), sourceRows = sampleRowsDefault } = options
  // Without a task that depends on the types of columns, validation needs only their names.
  const isCopy = Object.values(pipeline.tasks).every((task) => (task.read ?? task.write) !== undefined)
  const limit = mode === 'validate' && isCopy ? Math.min(sourceRows, copySampleRows) : sourceRows
  return inspecting(options, async (signal) => {
    const params = resolveParams(pipeline, options.params)
    const variables = variablesOf(pipeline, params, 0, Date.now())
    const store = await environment.store()
    const common = { environment, connections: pipeline.connections, mode, params, variables, store, limit }
    await using shared = new Workspace({ signal, parent: environment.temporaryFolder })
    const tables = new Map(options.givenTables)
    const results: DryRunTask[] = []
    const oddValues = new Map<string, Workspace['oddValues']>()
    for (const [name, task] of taskOrder(pipeline)) {
      const result: DryRunTask = {
        name,
        status: 'skipped',
        columns: [],
        rows: [],
        rowCount: 0,
        rejected: [],
        logs: [],
      }
      results.push(result)
      if (tables.has(name)) continue
      const inputs = new Map([...tables].filter(([input]) => task.inputs?.includes(input) === true))
      if (task.inputs?.some((input) => !inputs.has(input)) === true) continue
      const log = (line: string): void => void (result.logs.length < 50 && result.logs.push(line))
      await using workspace = new Workspace({ signal, log, parent: environment.temporaryFolder })
      if (options.namesOddValues === true) oddValues.set(name, workspace.oddValues)
      const checkpoint = options.checkpoints?.[name]
      try {
        const context = {
          ...common,
          workspace,
          inputs,
          checkpoint,
          timeZone: pipeline.timeZone,
          transforms: transformsForFileNames(pipeline, name),
          consumers: review && task.read && consumersOf(pipeline, name),
          formerCheckpoints: review && formerCheckpoints(options.checkpoints ?? {}, pipeline, name),
          taskId: 'troupe_preview',
          loadId: 'preview',
        }
        const table = await evaluateTask(task, context, result, options)
        result.status = 'succeeded'
        if (table === undefined) continue
        const file = shared.file('parquet')
        await copyFile(table.file, file)
        tables.set(name, { ...table, file })
        await review?.(name, { inputs, rows: { ...table, file }, warnings: workspace.warnings })
      } catch (error) {
        signal.throwIfAborted()
        result.status = 'failed'
        const fault = Fault.wrap(error, 'task-failed', `Cannot run "${name}"`).toJSON()
        result.fault = {
          ...fault,
          message: withOddValues(fault, pipeline, name, (each) => oddValues.get(each)),
        }
        // Later tasks still get their syntax checked.
        if (mode === 'validate') tables.set(name, await tableOf(shared, []))
      }
    }
    await options.finish?.({ tasks: results, tables })
    return results
  })
}

async function evaluateTask(
  task: TaskSpec,
  context: TaskContext,
  result: DryRunTask,
  { given, limit = 100 }: DryRunOptions,
): Promise<Table | undefined> {
  const { workspace } = context
  const replacement = given?.[result.name]
  const { table, toleratesRejected = false } =
    replacement === undefined
      ? await performTask(task, context)
      : { table: await tableOf(workspace, replacement.rows, replacement.columns) }
  if (table === undefined) return undefined
  result.columns = hasUnknownColumns(table) ? [] : table.columns
  if (context.mode === 'validate')
    return table.rows === 0 ? table : workspace.table(`FROM ${scan(table)} LIMIT 0`)
  result.rows = await workspace.rows(table, limit)
  result.rowCount = table.rows
  const rejected = await workspace.rejectedRows()
  if (rejected !== undefined) result.rejected = await workspace.rows(rejected, limit)
  await checkRejected(task, workspace, rejected, toleratesRejected)
  return table
}
