// Does the work of one task on local tables. Real runs, dry runs and validation share it.
import { hash } from 'node:crypto'
import { setTimeout } from 'node:timers/promises'
import { Fault } from 'troupe'
import { requireColumn } from '../data/columns.ts'
import { hasUnknownColumns } from '../data/records.ts'
import { substituteSql } from '../definition/variables.ts'
import { runCheck } from '../transforms/check.ts'
import { startPython } from '../transforms/python.ts'
import { runRedact } from '../transforms/redact.ts'
import { runScript, startJavaScript } from '../transforms/script.ts'
import { parseQuery, runSql } from '../transforms/sql.ts'
import { resolveEndpoint, withDriver } from './endpoint.ts'
import { readSource } from './read-source.ts'
import type { WriteContext } from '../connectors/connector.ts'
import type { Table } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'
import type { Params, TaskSpec } from '../definition/pipeline.ts'
import type { EndpointScope } from './endpoint.ts'
import type { Checkpoint } from './read-source.ts'

export interface TaskContext extends WriteContext, EndpointScope {
  /** Only `run` writes, waits or consumes. `validate` computes columns but no rows. */
  readonly mode: 'run' | 'dry-run' | 'validate'
  readonly inputs: ReadonlyMap<string, Table>
  readonly variables: Params
  readonly params: Params
  readonly checkpoint?: Checkpoint | undefined
  /** Rows to read from a source outside a real run. */
  readonly limit?: number
}

export async function performTask(
  task: TaskSpec,
  context: TaskContext,
): Promise<{ table: Table | undefined; checkpoint?: Checkpoint }> {
  const { workspace, mode, params } = context
  const [input] = context.inputs.values()
  if (task.read !== undefined) {
    return readSource(await resolveEndpoint(task.read, 'read', context), { ...context, drift: task.drift })
  }
  if (task.sql !== undefined) return { table: await query(task.sql, context) }
  if (task.waitMs !== undefined || input === undefined) {
    if (mode === 'run' && task.waitMs !== 0)
      await setTimeout(task.waitMs, undefined, { signal: workspace.signal })
    return { table: input }
  }
  const script = task.javascript ?? task.python
  if (script !== undefined) {
    using interpreter = await (task.python === undefined
      ? startJavaScript(script, params)
      : startPython(script, params, workspace))
    const source = hash('sha256', script)
    const previous =
      context.checkpoint?.source === source && mode === 'run' ? context.checkpoint.columns : undefined
    const table = await runScript(workspace, interpreter, input, previous)
    return { table, checkpoint: { source, columns: table.columns } }
  }
  if (task.check !== undefined) {
    const spec = {
      ...task.check,
      ...(mode === 'validate' && { rowsMin: 0 }),
      ...(hasUnknownColumns(input) && { rules: [] }),
    }
    return { table: await runCheck(workspace, spec, input, context.variables) }
  }
  if (hasUnknownColumns(input))
    workspace.log('Nothing to do: the input has no rows, and its columns are not known yet')
  else if (task.redact !== undefined) {
    const key = mode === 'run' ? await context.environment.hashKey() : 'dry-run'
    return { table: await runRedact(workspace, task.redact, input, key) }
  } else if (task.write !== undefined) {
    const sink = await resolveEndpoint(task.write, 'write', context)
    for (const name of (sink.options['key'] ?? []) as string[]) requireColumn(input.columns, name)
    if (mode === 'run')
      await withDriver(sink, workspace.signal, (driver, options) => driver.write?.(options, input, context))
  }
  return { table: input }
}

async function query(text: string, { workspace, inputs, variables, mode }: TaskContext): Promise<Table> {
  const sql = substituteSql(text, variables)
  const unknown = [...inputs].find(([, table]) => hasUnknownColumns(table))
  if (unknown === undefined) return runSql(workspace, sql, inputs, mode === 'validate' ? 0 : undefined)
  await parseQuery(workspace, sql)
  if (inputs.values().every(({ rows }) => rows === 0)) return unknown[1]
  throw new Fault('column-unknown', `The input "${unknown[0]}" has no rows, so its columns are not known`, {
    hint: 'Declare them under types in its source.',
  })
}

/** Throws `rows-rejected` if the task has rejected more rows than it may. */
export async function checkRejected(
  task: TaskSpec,
  workspace: Workspace,
  rejected: Table | undefined,
): Promise<void> {
  if (rejected === undefined) return
  const [first] = await workspace.rows(rejected, 1)
  const count = rejected.rows === 1 ? '1 row was rejected' : `${rejected.rows} rows were rejected, such as`
  const message = `${count}: ${String(first?.['reason']).slice(0, 300)}`
  if (rejected.rows > (task.rejectedMax ?? ((task.check?.onFailure ?? 'fail') === 'fail' ? 0 : Infinity))) {
    throw new Fault('rows-rejected', message, {
      hint: 'See them with "pipeline rows --rejected". Correct the data, or set rejectedMax on the task.',
    })
  }
  workspace.log(message)
}
