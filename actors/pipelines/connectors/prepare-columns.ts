// Gives a database sink's table the columns and types that a load needs, in the same way for every database.
import { quoteName, scan, withDeclarations } from '../data/columns.ts'
import { lossRefused, markedField, markOf, planField } from './inferred-columns.ts'
import { untypedComment, untypedNames } from './untyped-columns.ts'
import type { Column, Table } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'
import type { FieldChange, InferredTarget, StoredColumn } from './inferred-columns.ts'
import type { LoadPlan } from './load-plan.ts'

export interface ColumnTarget extends InferredTarget {
  /** Empty if there is no table yet. */
  readonly existing: readonly StoredColumn[]
  hasValue(name: string): Promise<boolean> | boolean
  /** Discards the values and changes the type, or drops the column so that it is added again. */
  retype(column: Column): unknown
  /** Creates the table, or adds and widens columns. Throws `value-invalid` for a value that a column would change. */
  prepare(rows: Table): Promise<void>
  /** Sets comments, by the name of their column. */
  mark(comments: ReadonlyMap<string, string>): unknown
}

type Load = Pick<LoadPlan, 'rows' | 'key' | 'clears' | 'scope' | 'convert'>
type ColumnChange = Omit<FieldChange, 'column'> & {
  readonly column: Column
  readonly mark?: string | undefined
}

function storedAs({ existing }: ColumnTarget, name: string): StoredColumn | undefined {
  return (
    existing.find((each) => each.name === name) ??
    existing.find((each) => each.name.toLowerCase() === name.toLowerCase())
  )
}

/** Returns the rows to write, which have other types than the given ones where a column needs that. */
export async function prepareColumns(workspace: Workspace, load: Load, target: ColumnTarget): Promise<Table> {
  workspace.isTargetNew = target.existing.length === 0
  const columns = load.rows.columns.filter(({ name }) => !load.key.includes(name))
  const mayBeUntyped = ({ name, inferred }: Column): boolean =>
    inferred === undefined && storedAs(target, name)?.comment !== ''
  const untyped = await untypedNames(workspace, load.rows, columns.filter(mayBeUntyped))
  const changes: ColumnChange[] = []
  for (const column of columns) {
    if (!untyped.includes(column.name)) changes.push(await planColumn(workspace, load, column, target))
    else if (storedAs(target, column.name) === undefined) changes.push({ column, mark: untypedComment })
  }
  const refused = changes.filter(
    ({ column, loss }) => loss !== undefined && load.convert?.includes(column.name) !== true,
  )
  if (refused.length > 0) throw lossRefused(refused)

  const marks = new Map<string, string>()
  for (const { column, stored, mark } of changes) {
    const before = storedAs(target, column.name)
    if (stored === 'discard') await target.retype(column)
    if (typeof stored === 'object') await target.convert(column, stored, mark ?? '')
    else if (mark !== undefined && mark !== before?.comment) marks.set(column.name, mark)
    if (stored === undefined || before?.comment === untypedComment) continue
    // A database may store several kinds of values as text.
    const type = await target.typeOf(column)
    const change = type === before?.type ? `to hold ${column.type} values` : `from ${before?.type} to ${type}`
    workspace.warn(`The column ${quoteName(column.name)} was changed ${change}`)
  }
  const rows = await withLoadedValues(workspace, load.rows, changes)
  await target.prepare(rows)
  if (marks.size > 0) await target.mark(marks)
  return rows
}

async function planColumn(
  workspace: Workspace,
  { rows, clears, scope = {} }: Load,
  column: Column,
  target: ColumnTarget,
): Promise<ColumnChange> {
  const { name, type, inferred } = column
  const existing = storedAs(target, name)
  const mark = inferred && markOf(inferred)
  if (existing === undefined) return { column, mark }
  if (existing.comment === untypedComment && /text|char|string/i.test(existing.type)) {
    if (type === 'VARCHAR') return { column, mark }
    return (await target.hasValue(name)) ? { column } : { column, stored: 'discard', mark: mark ?? '' }
  }
  const stored = await markedField(existing, target)
  if (stored === undefined) return { column }
  // Nothing is known about the spelling of computed values.
  if (inferred === undefined) return { column, mark: markOf({ kind: stored.kind }) }
  if (clears && Object.keys(scope).length === 0 && stored.kind !== inferred.kind)
    return { column, stored: 'discard', mark }
  const change = await planField({
    workspace,
    target,
    rows,
    column: { ...column, inferred },
    stored,
    storedType: existing.type,
  })
  return { ...change, mark: markOf(change.column.inferred) }
}

async function withLoadedValues(
  workspace: Workspace,
  rows: Table,
  changes: readonly ColumnChange[],
): Promise<Table> {
  const list = changes.flatMap(({ column, loaded }) =>
    loaded === undefined ? [] : `${loaded} AS ${quoteName(column.name)}`,
  )
  if (list.length === 0) return rows
  return withDeclarations(
    await workspace.table(`SELECT * REPLACE (${list.join(', ')}) FROM ${scan(rows)}`),
    rows.columns,
  )
}
