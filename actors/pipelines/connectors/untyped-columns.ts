// A column of nulls has no type yet. A sink creates it as text and marks it, and its first values decide its type.
// Only marked columns are changed, so a text column that someone has declared stays text.
import { quoteName, scan } from '../data/columns.ts'
import type { Column, Table } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'

export const untypedComment = 'Troupe: the first values decide the type'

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
