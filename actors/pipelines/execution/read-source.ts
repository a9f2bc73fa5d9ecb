// Reads a source from its last checkpoint, and applies the cursor and the schema-drift policy.
import { Fault } from 'troupe'
import { familyOf, quoteName, quoteText, requireColumn, scan, toText } from '../data/columns.ts'
import { hasUnknownColumns } from '../data/records.ts'
import { withDriver } from './endpoint.ts'
import type { ConnectorContext, Cursor, ReadResult } from '../connectors/connector.ts'
import type { Column, Table } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'
import type { TaskSpec } from '../definition/pipeline.ts'
import type { Resolved } from './endpoint.ts'

/** What a pipeline remembers about a source after a successful run. */
export interface Checkpoint {
  /** The checkpoint applies only while the task reads this source. */
  readonly source: string
  readonly columns?: readonly Column[] | undefined
  readonly cursor?: Cursor | undefined
  readonly position?: unknown
}

export interface SourceRequest extends ConnectorContext {
  readonly checkpoint?: Checkpoint | undefined
  readonly drift?: TaskSpec['drift']
  readonly limit?: number | undefined
}

export async function readSource(
  resolved: Resolved,
  request: SourceRequest,
): Promise<{ table: Table; checkpoint: Checkpoint }> {
  const { workspace } = request
  const { connector, options } = resolved
  const source = JSON.stringify([
    connector.name,
    ...['table', 'topic', 'stream', 'cursor'].map((name) => options[name]),
  ])
  const last = request.checkpoint?.source === source ? request.checkpoint : undefined
  const typing = { types: options['types'] as Record<string, string> | undefined, previous: last?.columns }
  const context = { ...request, typing, position: last?.position, cursor: last?.cursor }
  async function read(limit: number | undefined): Promise<ReadResult> {
    const result = await withDriver(resolved, workspace.signal, (driver) =>
      driver.read?.(options, { ...context, limit }),
    )
    if (result !== undefined) return result
    throw new Fault('option-invalid', `The ${connector.name} connector cannot read`, {
      hint: 'Use another connector.',
    })
  }
  const { table: all, position } = await read(request.limit).catch((error: unknown) => {
    // The rest of a file may settle what a sample leaves ambiguous.
    const isSample = request.limit !== undefined && connector.isLocal === true
    if (isSample && Fault.is(error) && error.code === 'value-ambiguous') return read(undefined)
    throw error
  })
  if (hasUnknownColumns(all)) return { table: all, checkpoint: { ...last, source, position } }

  let table = await applyDrift(workspace, all, last?.columns ?? all.columns, request.drift ?? 'warn')
  let cursor = last?.cursor
  if (typeof options['cursor'] === 'string') {
    const column = requireColumn(table.columns, options['cursor'])
    table = await rowsAfter(workspace, table, column, cursor, options['cursorInclusive'] === true)
    const name = quoteName(column.name)
    const value = await workspace.value(
      `SELECT ${toText(column)} FROM (SELECT max(${name}) AS ${name} FROM ${scan(table)})`,
    )
    if (value !== null) cursor = { column, value }
  }
  return { table, checkpoint: { source, columns: table.columns, cursor, position } }
}

async function rowsAfter(
  workspace: Workspace,
  table: Table,
  column: Column,
  cursor: Cursor | undefined,
  isInclusive: boolean,
): Promise<Table> {
  if (table.rows === 0) return table
  const name = quoteName(column.name)
  const nulls = await workspace.value(`SELECT count(*) FROM ${scan(table)} WHERE ${name} IS NULL`)
  if (nulls !== '0') workspace.log(`${nulls} rows have no ${name}; only the first run reads such rows`)
  if (cursor === undefined) return table
  if (familyOf(cursor.column.type) !== familyOf(column.type)) {
    throw drifted([`the cursor ${name} changed from ${cursor.column.type} to ${column.type}`])
  }
  const bound = `${quoteText(cursor.value)}::${cursor.column.type}`
  return workspace.table(`FROM ${scan(table)} WHERE ${name} ${isInclusive ? '>=' : '>'} ${bound}`)
}

async function applyDrift(
  workspace: Workspace,
  table: Table,
  previous: readonly Column[],
  policy: NonNullable<TaskSpec['drift']>,
): Promise<Table> {
  const types = new Map(table.columns.map(({ name, type }) => [name, type]))
  const added = [...types.keys()]
    .filter((name) => !previous.some((column) => column.name === name))
    .map((name) => `${quoteName(name)} was added`)
  const removed = previous
    .filter(({ name }) => !types.has(name))
    .map(({ name }) => `${quoteName(name)} was removed`)
  const retyped = previous
    .filter(({ name, type }) => familyOf(types.get(name) ?? type) !== familyOf(type))
    .map(({ name, type }) => `${quoteName(name)} changed from ${type} to ${types.get(name)}`)
  const changes = [...added, ...removed, ...retyped]
  if (changes.length === 0) return table
  const refused = { warn: [], keep: retyped, add: [...removed, ...retyped], fail: changes }[policy]
  if (refused.length > 0) throw drifted(refused)
  workspace.log(`The columns have changed: ${changes.join(', ')}`)
  if (policy !== 'keep') return table
  const list = previous.map(({ name, type }) =>
    types.has(name) ? quoteName(name) : `NULL::${type} AS ${quoteName(name)}`,
  )
  return workspace.table(`SELECT ${list.join(', ')} FROM ${scan(table)}`)
}

function drifted(changes: readonly string[]): Fault {
  return new Fault('schema-drifted', `The columns have changed since the last run: ${changes.join(', ')}`, {
    hint: 'Correct the source, declare its types, or accept the change by one run with "drift: warn".',
  })
}
