// Does the work of one task on local tables. Real runs, dry runs and validation share it.
import { hash } from 'node:crypto'
import { normalize } from 'node:path/posix'
import { setTimeout } from 'node:timers/promises'
import { Fault } from 'troupe'
import { ruleOf } from '../connectors/load-rule.ts'
import { requireColumn, withDeclarations } from '../data/columns.ts'
import { hasUnknownColumns } from '../data/records.ts'
import { substituteSql } from '../definition/variables.ts'
import { keepDeletes } from '../transforms/changes.ts'
import { runCheck } from '../transforms/check.ts'
import { startPython } from '../transforms/python.ts'
import { runRedact } from '../transforms/redact.ts'
import { runScript, startJavaScript } from '../transforms/script.ts'
import { parseQuery, runSql } from '../transforms/sql.ts'
import { judgeJoins, judgeSource, judgeTarget, onlyAddsRecords, shapeCheckOf } from './baseline.ts'
import { scopeOf } from './checkpoint.ts'
import { isIncremental, resolveEndpoint, withDriver } from './endpoint.ts'
import { readSource } from './read-source.ts'
import { originOf } from './source-edit.ts'
import { childRowWarnings, needsOfSinks } from './targets.ts'
import { unreadFilesWarning } from '../connectors/series/unread-files.ts'
import { inTimeZone } from '../formats/local-times.ts'
import type { Consumers } from '../definition/graph.ts'
import type { ReadContext, WriteContext } from '../connectors/connector.ts'
import type { Table } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'
import type { Endpoint, Params, TaskSpec } from '../definition/pipeline.ts'
import type { EndpointScope, Resolved } from './endpoint.ts'
import type { BaselineContext } from './baseline.ts'
import type { Baseline, Checkpoint, Checkpoints } from './checkpoint.ts'

export interface TaskContext
  extends
    WriteContext,
    EndpointScope,
    Pick<BaselineContext, 'onMissing' | 'isIncrement' | 'emptiedSources'>,
    Pick<ReadContext, 'onFiles' | 'onModified' | 'transforms' | 'isStrict'> {
  readonly timeZone?: string | undefined
  /** Only `run` writes, waits or consumes. `validate` computes columns but no rows. */
  readonly mode: 'run' | 'dry-run' | 'validate'
  readonly inputs: ReadonlyMap<string, Table>
  readonly variables: Params
  readonly params: Params
  readonly checkpoint?: Checkpoint | undefined
  /** Those of the tasks that the pipeline no longer has. */
  readonly formerCheckpoints?: Checkpoints | undefined
  readonly consumers?: Consumers | undefined
  readonly sourceCursor?: string | undefined
  /** Rows to read from a source outside a real run. */
  readonly limit?: number
}

export async function performTask(
  task: TaskSpec,
  context: TaskContext,
): Promise<{ table: Table | undefined; checkpoint?: Checkpoint; toleratesRejected?: boolean }> {
  const { workspace, mode, params } = context
  const [input] = context.inputs.values()
  if (task.read !== undefined) {
    const source = await resolveEndpoint(task.read, 'read', context)
    if (input !== undefined && (source.connector.name !== 'http' || isIncremental(source)))
      throw new Fault('option-invalid', 'Only an HTTP source without a cursor can have an input', {
        hint: 'Set the cursor on the source of the parents, or use after instead of inputs.',
      })
    const stable = await stableEndpoint(task.read, 'read', context)
    const { isReplaced, ...needs } = await needsOfSinks(context.consumers, (sink) =>
      stableEndpoint(sink, 'write', context),
    )
    // Validation refuses this, but an outside scheduler does not validate, nor does a run of a stored version.
    if (isReplaced && isIncremental(source) && mode === 'run')
      throw new Fault(
        'option-invalid',
        'Only new rows are read, and a sink would replace its target with them',
        {
          hint: 'Append, upsert, or put ${run.id} in the path of the sink.',
        },
      )
    if (isIncremental(source))
      for (const warning of childRowWarnings(context.consumers)) workspace.warn(warning)
    const comparesValues = !(await onlyAddsRecords(source, context.consumers, workspace))
    const shapeCheck = shapeCheckOf(scopeOf(stable), context, comparesValues)
    const result = await readSource(source, {
      ...context,
      shape: shapeCheck,
      parents: input,
      loadId: mode === 'run' ? context.loadId : undefined,
      drift: task.drift,
      allowsEmpty: task.allowEmpty,
      transforms: context.consumers?.transforms ?? context.transforms,
      scope: scopeOf(stable),
      origin: source.options['cursor'] === undefined ? undefined : originOf(task.read, stable, params),
      ...needs,
    })
    const unread = alertOfUnreadFiles(task.read, source, context)
    const baseline = await judgeSource(task, source, scopeOf(stable), result.table, context)
    const checkpoint = {
      ...result.checkpoint,
      ...(unread !== undefined && { unread }),
      ...(baseline && { baseline: { ...baseline, ...(shapeCheck?.shape && { shape: shapeCheck.shape }) } }),
    }
    // A message cannot be corrected in its broker, so a bad one would block all later ones.
    return { ...result, checkpoint, toleratesRejected: source.connector.isBroker === true }
  }
  if ((task.sql ?? task.check) !== undefined) await workspace.useTimeZone(context.timeZone)
  if (task.sql !== undefined) return query(task.sql, context)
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
    const table = await keepDeletes(
      workspace,
      input,
      await runScript(workspace, interpreter, input, previous),
      script,
    )
    return { table, checkpoint: { source, columns: table.columns } }
  }
  if (task.check !== undefined) {
    const spec = {
      ...task.check,
      ...(mode === 'validate' && { rowsMin: 0 }),
      ...(hasUnknownColumns(input) && { rules: [] }),
    }
    return {
      table: withDeclarations(await runCheck(workspace, spec, input, context.variables), input.columns),
    }
  }
  const baseline = task.write && (await judgeTarget(task, input, context))
  if (hasUnknownColumns(input))
    workspace.log('Nothing to do: the input has no rows, and its columns are not known yet')
  else if (task.redact !== undefined) {
    const key = mode === 'run' ? await context.environment.hashKey() : 'dry-run'
    return {
      table: await keepDeletes(workspace, input, await runRedact(workspace, task.redact, input, key), ''),
    }
  } else if (task.write !== undefined) {
    const sink = await resolveEndpoint(task.write, 'write', context)
    const [rows, options] = await ruleOf(workspace, input, sink, context.sourceCursor)
    if (sink.connector.name === 'entities')
      for (const name of ['entityKey', 'idempotencyKey', 'fields'].flatMap(
        (each) => (options[each] ?? []) as string | string[],
      ))
        requireColumn(rows.columns, name)
    if (mode !== 'run') return { table: input }
    const exported = await inTimeZone(workspace, rows, sink.connector.name, context.timeZone)
    await withDriver(sink, workspace.signal, (driver) => driver.write?.(options, exported, context))
  }
  return withBaseline(input, baseline)
}

type Result = { table: Table; checkpoint?: Checkpoint }

function withBaseline(table: Table, baseline: Baseline | undefined): Result {
  return { table, ...(baseline && { checkpoint: { source: '', baseline } }) }
}

/** Returns what the next run needs to recognize the same alert. */
function alertOfUnreadFiles(
  read: Endpoint,
  { connector, options }: Resolved,
  { consumers, workspace, checkpoint }: TaskContext,
): string | undefined {
  // A path with variables chooses its file on purpose.
  if (
    connector.isLocal !== true ||
    connector.options['series'] === undefined ||
    String(read['path']).includes('${')
  )
    return undefined
  const warning =
    consumers?.paths &&
    unreadFilesWarning(String(options['path']), options['series'] === true, consumers.paths)
  if (warning === undefined) return undefined
  const digest = hash('sha256', warning).slice(0, 12)
  if (checkpoint?.unread === digest) workspace.warn(warning)
  else workspace.alertOfLoss(warning)
  return digest
}

/** The variables of a run and the location of the pipeline's folder do not make a source or sink another one. */
function stableEndpoint(endpoint: Endpoint, use: 'read' | 'write', context: TaskContext): Promise<Resolved> {
  const variables = { ...context.variables, 'run.id': 0, 'run.date': 'date', 'run.time': 'time' }
  const environment = { ...context.environment, resolvePath: normalize }
  return resolveEndpoint(endpoint, use, { ...context, environment, variables })
}

async function query(text: string, context: TaskContext): Promise<Result> {
  const { workspace, inputs, variables, params, mode } = context
  const sql = substituteSql(text, variables)
  const unknown = [...inputs].find(([, table]) => hasUnknownColumns(table))
  if (unknown === undefined) {
    if (mode === 'validate') return { table: await runSql(workspace, sql, inputs, 0) }
    let table = await runSql(workspace, sql, inputs)
    for (const input of inputs.values()) table = await keepDeletes(workspace, input, table, text)
    return withBaseline(table, await judgeJoins([text, params], sql, context))
  }
  await parseQuery(workspace, sql)
  if (inputs.values().every(({ rows }) => rows === 0)) return { table: unknown[1] }
  throw new Fault('column-unknown', `The input "${unknown[0]}" has no rows, so its columns are not known`, {
    hint: 'Declare them under types in its source.',
  })
}

/** Throws `rows-rejected` if the task has rejected more rows than it may. */
export async function checkRejected(
  task: TaskSpec,
  workspace: Workspace,
  rejected: Table | undefined,
  isTolerated = false,
): Promise<void> {
  if (rejected === undefined) return
  const [first] = await workspace.rows(rejected, 1)
  const count = rejected.rows === 1 ? '1 row was rejected' : `${rejected.rows} rows were rejected, such as`
  const place = workspace.firstRejected?.place
  const message = `${count}: ${String(first?.['reason']).slice(0, 300)}${place === undefined ? '' : ` (${place})`}`
  if (
    rejected.rows >
    (task.rejectedMax ?? (!isTolerated && (task.check?.onFailure ?? 'fail') === 'fail' ? 0 : Infinity))
  ) {
    const remedy =
      task.write?.['entityKey'] === undefined || task.write['idempotencyKey'] !== undefined
        ? 'Correct the data, or set rejectedMax on the task.'
        : 'The other rows were sent, so this run keeps its input. Set rejectedMax to let it finish, and then load only the corrected rows.'
    throw new Fault('rows-rejected', message, {
      hint: `See them with "pipeline rows --rejected". ${remedy}`,
      details: place === undefined ? undefined : { file: place },
    })
  }
  workspace.warn(message)
}
