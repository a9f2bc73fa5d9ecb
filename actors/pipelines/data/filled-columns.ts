// Finds the columns that a source has really sent.
import { quoteName, scan } from './columns.ts'
import type { Table } from './columns.ts'
import type { Workspace } from './workspace.ts'

/** Declared and remembered columns are added to rows that lack them, so only a value shows that a column was sent. */
export async function filledColumns(workspace: Workspace, table: Table): Promise<Table['columns']> {
  const list = table.columns.map(({ name }) => `count(${quoteName(name)})`)
  const [counts = []] = await workspace.query(`SELECT ${list.join(', ')} FROM ${scan(table)}`)
  return table.columns.filter((_column, index) => Number(counts[index]) > 0)
}
