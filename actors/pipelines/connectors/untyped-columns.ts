// A column of nulls has no type yet. A sink creates it as text and marks it, and its first values decide its type.
// Only marked columns are changed, so a text column that someone has declared stays text.
import { quoteName, scan } from '../data/columns.ts'
import type { Column, Table } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'
import type { LoadPlan } from './load-plan.ts'

export const untypedComment = 'Troupe: the first values decide the type'

export interface UntypedTarget {
  readonly existing: readonly string[]
  readonly marked: readonly string[]
  hasValue(name: string): Promise<boolean> | boolean
  /** Changes the type and removes the mark, or drops the column so that `prepare` adds it again. */
  retype(column: Column): unknown
  /** Creates the table, or adds the columns that it lacks. */
  prepare(): Promise<void>
  mark(name: string): unknown
}

/** Those of these columns that are text only because they have no value. */
export async function untypedNames(
  workspace: Workspace,
  table: Table,
  columns: readonly Column[],
): Promise<string[]> {
  const names = columns
    .filter(({ type, postgresType }) => type === 'VARCHAR' && !postgresType)
    .map(({ name }) => name)
  if (names.length === 0) return []
  const list = names.map((name) => `count(${quoteName(name)})`)
  const [counts = []] = await workspace.query(`SELECT ${list.join(', ')} FROM ${scan(table)}`)
  return names.filter((_, index) => counts[index] === '0')
}

export async function prepareColumns(
  workspace: Workspace,
  { rows, key }: Pick<LoadPlan, 'rows' | 'key'>,
  target: UntypedTarget,
): Promise<void> {
  const columns = rows.columns.filter(({ name }) => !key.includes(name))
  for (const column of columns)
    if (
      column.type !== 'VARCHAR' &&
      target.marked.includes(column.name) &&
      !(await target.hasValue(column.name))
    )
      await target.retype(column)
  await target.prepare()
  const existing = new Set(target.existing.map((name) => name.toLowerCase()))
  const added = columns.filter(({ name }) => !existing.has(name.toLowerCase()))
  for (const name of await untypedNames(workspace, rows, added)) await target.mark(name)
}
