// Computes what each sink of a pipeline should hold from all rows of its sources, compares it, and repairs it on request.
import { randomUUID } from 'node:crypto'
import { Fault } from 'troupe'
import { planLoad } from '../connectors/load-plan.ts'
import { inScope, ruleOf, withoutStale } from '../connectors/load-rule.ts'
import { changeColumn, hasChanges, quoteName, scan, withDeclarations } from '../data/columns.ts'
import { Workspace } from '../data/workspace.ts'
import { consumersOf, cursorOf, taskOrder, transformsForFileNames } from '../definition/graph.ts'
import { resolveEndpoint, withDriver } from '../execution/endpoint.ts'
import { performTask } from '../execution/perform-task.ts'
import { readSource } from '../execution/read-source.ts'
import { needsOfSinks, overlaps } from '../execution/targets.ts'
import { compareTables } from './compare.ts'
import { hasSnapshot } from '../connectors/catalog.ts'
import type { WriteContext } from '../connectors/connector.ts'
import type { SinkOptions } from '../connectors/load-plan.ts'
import type { Table } from '../data/columns.ts'
import type { Endpoint, Params, Pipeline, TaskSpec } from '../definition/pipeline.ts'
import type { Resolved } from '../execution/endpoint.ts'
import type { Environment } from '../execution/environment.ts'
import type { Comparison } from './compare.ts'

export interface SinkVerification {
  readonly task: string
  readonly status: 'equal' | 'different' | 'repaired' | 'skipped'
  /** Why it was skipped, or not repaired. */
  readonly note?: string
  /** As it was before a repair. */
  readonly comparison?: Comparison
}

export interface Verification {
  readonly run: number
  readonly atMs: number
  readonly sinks: readonly SinkVerification[]
}

export interface VerifyOptions {
  /** Write the missing and changed rows. */
  readonly repair?: boolean | undefined
  /** Also delete the extra rows of a table that may have other origins. */
  readonly deleteExtra?: boolean | undefined
  readonly signal: AbortSignal
}

interface Scope extends VerifyOptions {
  readonly environment: Environment
  readonly params: Params
  readonly variables: Params
  /** Rejects if a run has started since the sources were read. */
  beforeRepair(): Promise<void>
}

export async function verifyPipeline(pipeline: Pipeline, scope: Scope): Promise<SinkVerification[]> {
  const { environment, signal } = scope
  const common = {
    ...scope,
    connections: pipeline.connections,
    store: await environment.store(),
    taskId: 'troupe_verify',
  }
  await using stack = new AsyncDisposableStack()
  const newWorkspace = ({ memoryMiB }: TaskSpec): Workspace =>
    stack.use(new Workspace({ signal, memoryMiB, parent: environment.temporaryFolder }))
  const outputs = new Map<string, Table | undefined>()

  /** Reads a source as a whole, which neither uses nor moves its position. */
  async function readAll(
    name: string,
    read: Endpoint,
    workspace: Workspace,
    parents: Table | undefined,
  ): Promise<Table> {
    const { connector, options } = await resolveEndpoint(read, 'read', common)
    const whole = { ...options, cursor: undefined, onlyNew: undefined }
    const limit = connector.isIncremental === true ? Number.MAX_SAFE_INTEGER : undefined
    const needs = await needsOfSinks(consumersOf(pipeline, name), (sink) =>
      resolveEndpoint(sink, 'write', common),
    )
    return (
      await readSource(
        { connector, options: whole },
        {
          ...common,
          ...needs,
          workspace,
          limit,
          parents,
          transforms: transformsForFileNames(pipeline, name),
          drift: pipeline.tasks[name]?.drift,
          cursorField: options['cursor'] as string | undefined,
        },
      )
    ).table
  }
  async function compute(name: string, task: TaskSpec): Promise<Table | undefined> {
    const inputs = new Map(
      (task.inputs ?? []).flatMap((input) => {
        const table = outputs.get(input)
        return table === undefined ? [] : [[input, table] as const]
      }),
    )
    if (task.write !== undefined || task.waitMs !== undefined) return inputs.values().next().value
    const workspace = newWorkspace(task)
    if (task.read !== undefined) return readAll(name, task.read, workspace, inputs.values().next().value)
    return (
      await performTask(task, {
        ...common,
        mode: 'run',
        workspace,
        inputs,
        loadId: '',
        timeZone: pipeline.timeZone,
      })
    ).table
  }

  async function verifySink(
    name: string,
    task: TaskSpec,
    write: Endpoint,
  ): Promise<Omit<SinkVerification, 'task'>> {
    const sink = await resolveEndpoint(write, 'write', common)
    if (sink.options['table'] === undefined)
      return { status: 'skipped', note: 'only tables of databases are compared' }
    const upstream = taskOrder(pipeline, [name], ({ inputs = [] }) => inputs)
    const sources = await Promise.all(
      upstream.flatMap(([, { read }]) => (read ? [resolveEndpoint(read, 'read', common)] : [])),
    )
    if (sources.some(({ connector }) => connector.isIncremental === true && !hasSnapshot(connector)))
      return { status: 'skipped', note: 'its source cannot be read again as a whole' }
    for (const [each, spec] of upstream) if (!outputs.has(each)) outputs.set(each, await compute(each, spec))
    const output = outputs.get(name)
    if (output === undefined) return { status: 'skipped', note: 'it has no input' }

    const workspace = newWorkspace(task)
    const [scoped, ruled] = await ruleOf(workspace, output, sink, cursorOf(pipeline, name))
    const options = ruled as unknown as SinkOptions
    if (options.mode !== 'upsert' && hasChanges(output))
      return { status: 'skipped', note: 'it stores a history of changes' }
    const plan = await planLoad(workspace, scoped, options)
    const { rows: expected } = plan
    const sourceKey = expected.columns.filter(({ isKey }) => isKey === true).map((column) => column.name)
    const key = options.key ?? sourceKey
    async function compare(): ReturnType<typeof compareTables> {
      const own = newWorkspace(task)
      const all = (await readSource(sink, { ...common, workspace: own })).table
      const owned = inScope(plan, (column) => `${quoteName(column)}::VARCHAR`)
      // ClickHouse stores a delete as a row.
      const isRow =
        hasChanges(all) && options.mode === 'upsert' ? `${changeColumn} IS DISTINCT FROM 'delete'` : 'true'
      const stored = withDeclarations(
        await own.table(`FROM ${scan(all)} WHERE ${owned} AND ${isRow}`),
        all.columns,
      )
      const sides = { stored, loaded: expected }
      return compareTables(
        own,
        await withoutStale(own, plan, sides, 'loaded'),
        await withoutStale(own, plan, sides, 'stored'),
        key,
      )
    }
    const { rowsOf, ...comparison } = await compare()
    if (isEqual(comparison)) return { status: 'equal', comparison }
    if (scope.repair !== true) return { status: 'different', comparison }
    if (options.mode === 'append')
      return {
        status: 'different',
        comparison,
        note: 'a sink that appends is not repaired, because its next run could add the same rows',
      }

    await scope.beforeRepair()
    // Only these pipelines claim that the table has no other rows than those of their sources.
    const deletes =
      scope.deleteExtra === true ||
      options.mode === 'replace' ||
      sources.some(({ connector }) => hasSnapshot(connector))
    for (const [other, spec] of deletes ? taskOrder(pipeline) : []) {
      if (other !== name && spec.write && overlaps(sink, await resolveEndpoint(spec.write, 'write', common)))
        return {
          status: 'different',
          comparison,
          note: `a repair would delete the rows of "${other}"; give each sink its own scope`,
        }
    }
    const repairs =
      options.mode === 'replace'
        ? expected
        : await asChanges(workspace, await rowsOf('source'), deletes ? await rowsOf('target') : undefined)
    await writeTo({ ...sink, options: { ...ruled, parent: undefined } }, repairs, {
      ...common,
      workspace,
      loadId: `repair/${randomUUID()}`,
    })
    const after = await compare()
    if (isEqual(after)) return { status: 'repaired', comparison }
    const note =
      after.missing + after.changed === 0 && !deletes
        ? 'the missing and changed rows are repaired; --delete-extra also deletes the extra ones'
        : `${after.missing + after.changed + after.extra} rows still differ after the repair`
    return { status: 'different', comparison, note }
  }

  const results = []
  for (const [name, task] of taskOrder(pipeline))
    if (task.write !== undefined) results.push({ task: name, ...(await verifySink(name, task, task.write)) })
  if (results.some(({ status }) => status !== 'skipped')) return results
  const reasons = results.map(({ task, note }) => `; ${task}: ${note}`)
  throw new Fault('option-invalid', `The pipeline has no sink that can be verified${reasons.join('')}`, {
    hint: 'Verify a pipeline that copies files, tables or an API to a database.',
  })
}

const isEqual = ({ missing, extra, changed }: Comparison): boolean => missing + extra + changed === 0

async function asChanges(workspace: Workspace, upserts: Table, deletes: Table | undefined): Promise<Table> {
  if (deletes === undefined || deletes.rows === 0) return upserts
  const changes = await workspace.table(`SELECT *, 'upsert' AS ${changeColumn} FROM ${scan(upserts)}
    UNION ALL BY NAME SELECT *, 'delete' AS ${changeColumn} FROM ${scan(deletes)}`)
  return withDeclarations(changes, upserts.columns)
}

async function writeTo(sink: Resolved, table: Table, context: WriteContext): Promise<void> {
  await withDriver(sink, context.workspace.signal, (driver, options) =>
    driver.write?.(options, table, context),
  )
}
