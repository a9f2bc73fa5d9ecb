// Read-only access to a source outside a run: its rows, its schema and queries over its tables.
import { basename } from 'node:path'
import { Fault } from 'troupe'
import { getConnector } from '../connectors/catalog.ts'
import { quoteQualified } from '../connectors/table-name.ts'
import { hasUnknownColumns } from '../data/records.ts'
import { Workspace } from '../data/workspace.ts'
import { exposeInputs, parseQuery } from '../transforms/sql.ts'
import { connectorOfPath, resolveEndpoint, withDriver } from './endpoint.ts'
import { localEnvironment } from './environment.ts'
import { readSource } from './read-source.ts'
import type { FaultRecord } from 'troupe'
import type { TableSchema } from '../connectors/connector.ts'
import type { Column, Row, Table } from '../data/columns.ts'
import type { Endpoint } from '../definition/pipeline.ts'
import type { Environment } from './environment.ts'

/** Time for a preview, query, validation or dry run of a pipeline. */
const inspectionMsDefault = 60_000
/** Rows in one table that a read-only query copies from its source. */
const queryTableRowsMax = 1_000_000

export interface InspectOptions {
  /** Default: the current folder, with the access of the current user. */
  readonly environment?: Environment | undefined
  readonly signal?: AbortSignal | undefined
  readonly timeoutMs?: number | undefined
  /** Rows to return; default 100. */
  readonly limit?: number | undefined
}

export interface Preview {
  readonly columns: readonly Column[]
  readonly rows: readonly Row[]
  readonly hasMore: boolean
  readonly isNewestFirst?: boolean
}

export interface SourceTable extends TableSchema {
  /** The `read` of a task for this table. */
  readonly read: Endpoint
  /** Why a sheet cannot be read. It then has no columns. */
  readonly fault?: FaultRecord
}

/** Waits for the action to release its connections and files, also after the timeout. */
export async function inspecting<T>(
  { signal, timeoutMs = inspectionMsDefault }: InspectOptions,
  action: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const timeout = new AbortController()
  const timer = setTimeout(() => {
    const hint = 'Simplify the query, or check that the sources respond.'
    timeout.abort(new Fault('inspection-expired', `The request timed out after ${timeoutMs} ms`, { hint }))
  }, timeoutMs)
  try {
    return await action(signal === undefined ? timeout.signal : AbortSignal.any([signal, timeout.signal]))
  } finally {
    clearTimeout(timer)
  }
}

export function inWorkspace<T>(
  options: InspectOptions,
  action: (workspace: Workspace) => Promise<T>,
): Promise<T> {
  return inspecting(options, async (signal) => {
    await using workspace = new Workspace({ signal, parent: options.environment?.temporaryFolder })
    return await action(workspace)
  })
}

/** Without a limit, an incremental source would be consumed. */
export async function sampleSource(
  workspace: Workspace,
  source: Endpoint,
  limit: number,
  environment: Environment = localEnvironment(),
): Promise<Table> {
  const resolved = await resolveEndpoint(source, 'read', { environment })
  const store = await environment.store()
  return (await readSource(resolved, { workspace, store, limit, taskId: 'troupe_preview' })).table
}

export async function previewOf(workspace: Workspace, table: Table, limit = 100): Promise<Preview> {
  const columns = hasUnknownColumns(table) ? [] : table.columns
  return { columns, rows: await workspace.rows(table, limit), hasMore: table.rows > limit }
}

/** The first rows of a source, and those among them that would be rejected. */
export function previewSource(
  source: Endpoint,
  options: InspectOptions = {},
): Promise<Preview & { rejected: Row[] }> {
  const { limit = 100, environment } = options
  return inWorkspace(options, async (workspace) => {
    const table = await sampleSource(workspace, source, Math.max(limit + 1, 1000), environment)
    const rejected = await workspace.rejectedRows()
    return {
      ...(await previewOf(workspace, table, limit)),
      rejected: rejected ? await workspace.rows(rejected, limit) : [],
    }
  })
}

/** The tables of a database with their keys or, with `sheet: '*'`, the visible sheets. Any other source is one table. */
export async function describeSource(source: Endpoint, options: InspectOptions = {}): Promise<SourceTable[]> {
  const { environment = localEnvironment() } = options
  const saved =
    source.connection === undefined ? undefined : await environment.connection(source.connection, undefined)
  const connector = getConnector(source.connector ?? saved?.connector ?? connectorOfPath(source['path']))
  if (connector.name === 'xlsx' && source['sheet'] === '*')
    return describeSheets(source, { ...options, environment })
  if ((await connector.load()).tables === undefined) {
    const { columns } = await previewSource(source, { ...options, limit: 0 })
    const stem = typeof source['path'] === 'string' ? basename(source['path']).replace(/\..*/, '') : ''
    const name =
      stem
        .replaceAll(/\W+/g, '_')
        .replace(/^[^A-Za-z]+/, '')
        .slice(0, 48) || 'data'
    const nullable = columns.map((column) => ({ name: column.name, type: column.type, isNullable: true }))
    return [{ name, columns: nullable, primaryKey: [], foreignKeys: [], read: source }]
  }
  const resolved = await resolveEndpoint({ ...source, table: '*' }, 'read', { environment })
  const tables = await inspecting(options, (signal) =>
    withDriver(resolved, signal, (driver, settings) => driver.tables?.(settings, signal)),
  )
  return Array.from(tables ?? [], (table) => {
    const { name, schema } = table
    const place = schema === undefined ? { table: name } : { schema, table: name.slice(schema.length + 1) }
    return { ...table, read: { ...source, ...place } }
  })
}

async function describeSheets(
  source: Endpoint,
  options: InspectOptions & { environment: Environment },
): Promise<SourceTable[]> {
  const { sheetsAt } = await import('../connectors/files.ts')
  const path = String((await resolveEndpoint(source, 'read', options)).options['path'])
  const names = await inWorkspace(options, (workspace) => sheetsAt(path, workspace))
  const { sheet: _, ...workbook } = source
  const tables: SourceTable[] = []
  for (const name of names) {
    // The only sheet of a daily file is often named after its day.
    const read = names.length === 1 ? workbook : { ...workbook, sheet: name }
    try {
      for (const table of await describeSource(read, options)) tables.push({ ...table, name })
    } catch (error) {
      if (!Fault.is(error)) throw error
      tables.push({ name, read, columns: [], primaryKey: [], foreignKeys: [], fault: error.toJSON() })
    }
  }
  return tables
}

/**
 * Runs one DuckDB query over copies of the tables that it names, so it cannot change the source.
 * With `explain`, the result is the plan. Rejects with `sql-invalid`, `sql-failed` or `table-too-large`.
 */
export async function querySource(
  source: Endpoint,
  sql: string,
  options: InspectOptions & { readonly explain?: boolean } = {},
): Promise<Preview> {
  return queryTables(await describeSource(source, options), sql, options)
}

export interface QueryOptions extends InspectOptions {
  readonly explain?: boolean
  /** Changes the copy of each table before the query sees it. */
  readonly prepare?: ((workspace: Workspace, table: Table) => Promise<Table>) | undefined
}

/** Like `querySource`, for tables of any number of sources. */
export function queryTables(
  available: readonly SourceTable[],
  sql: string,
  options: QueryOptions,
): Promise<Preview> {
  const { limit = 100, environment, explain = false, prepare } = options
  return inWorkspace(options, async (workspace) => {
    const { select, tables } = await parseQuery(workspace, quoteQualified(sql, available))
    const inputs = new Map<string, Table>()
    for (const { name, read } of available.filter((table) => tables.has(table.name.toLowerCase()))) {
      const table = await sampleSource(
        workspace,
        read,
        explain || limit === 0 ? 1000 : queryTableRowsMax + 1,
        environment,
      )
      if (table.rows > queryTableRowsMax) {
        throw new Fault('table-too-large', `"${name}" has more than ${queryTableRowsMax} rows`, {
          hint: 'Query it in a pipeline.',
        })
      }
      inputs.set(name, (await prepare?.(workspace, table)) ?? table)
    }
    await exposeInputs(workspace, inputs)
    if (!explain)
      return previewOf(
        workspace,
        await workspace.table(`${select} LIMIT ${limit === 0 ? 0 : limit + 1}`),
        limit,
      )
    const rows = (await workspace.query(`EXPLAIN ${select}`)).map(([, plan]) => ({ plan }))
    return { columns: [{ name: 'plan', type: 'VARCHAR' }], rows, hasMore: false }
  })
}
