// A column of nulls has no type yet. A sink creates it as text and marks it, and its first values decide its type.
// Only marked columns are changed, so a text column that someone has declared stays text.
import { quoteName, scan } from '../data/columns.ts'
import { followField, inferredComment } from './inferred-columns.ts'
import type { InferredTarget } from './inferred-columns.ts'
import type { Column, Table } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'
import type { LoadPlan } from './load-plan.ts'

export const untypedComment = 'Troupe: the first values decide the type'

export interface UntypedTarget extends InferredTarget {
  readonly existing: readonly string[]
  readonly marked: readonly string[]
  /** Creates the table, or adds the columns that it lacks. */
  prepare(): Promise<void>
  mark(name: string, comment: string): unknown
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
  plan: Pick<LoadPlan, 'rows' | 'key' | 'clears' | 'scope'>,
  target: UntypedTarget,
): Promise<void> {
  const { rows, key } = plan
  const columns = rows.columns.filter(({ name }) => !key.includes(name))
  const changed = []
  for (const column of columns) {
    const isUntyped = target.marked.includes(column.name)
    if (isUntyped && column.type !== 'VARCHAR' && !(await target.hasValue(column.name, [])))
      await target.retype(column)
    else if (!(await followField(workspace, plan, column, target)) && !isUntyped) continue
    changed.push(column)
  }
  await target.prepare()
  const existing = new Set(target.existing.map((name) => name.toLowerCase()))
  const added = columns.filter(({ name }) => !existing.has(name.toLowerCase()))
  for (const { name, inferred } of [...changed, ...added])
    if (inferred) await target.mark(name, inferredComment)
  const others = added.filter(({ inferred }) => inferred === undefined)
  for (const name of await untypedNames(workspace, rows, others)) await target.mark(name, untypedComment)
}
