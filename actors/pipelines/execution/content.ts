// Identifies the rows that a source has read or a sink has written, so that a later run can tell whether they have changed.
import { nameList, scan } from '../data/columns.ts'
import { hasUnknownColumns } from '../data/records.ts'
import type { Table } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'

export interface Content {
  readonly rows: number
  /** Of the rows in any order. An increment has none, because all of its rows are new. */
  readonly digest?: string
  /** The version of DuckDB, whose hashes may differ from those of another. */
  readonly engine?: string
  /** When the newest of a source's files was written. */
  readonly modifiedMs?: number | undefined
}

export async function contentOf(workspace: Workspace, table: Table, isIncrement: boolean): Promise<Content> {
  const { rows } = table
  if (isIncrement) return { rows }
  const hash = hasUnknownColumns(table) ? '0' : `hash(row(${nameList(table.columns)})::VARCHAR)`
  const [[digest, engine] = []] = await workspace.query(`SELECT sum(${hash}), version() FROM ${scan(table)}`)
  return { rows, digest: digest ?? '', engine: engine ?? '' }
}
