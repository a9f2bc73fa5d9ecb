// Shows the instants of an export in the time zone of its pipeline.
import { instantType, quoteName, scan, withDeclarations } from '../data/columns.ts'
import type { Table } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'

/** A CSV file gets the offset. A workbook cannot hold one, and gets the local time. Other formats keep their instants. */
export async function inTimeZone(
  workspace: Workspace,
  table: Table,
  format: string,
  timeZone: string | undefined,
): Promise<Table> {
  const names = table.columns.filter(({ type }) => type === instantType).map(({ name }) => quoteName(name))
  if (timeZone === undefined || names.length === 0 || (format !== 'csv' && format !== 'xlsx')) return table
  await workspace.useTimeZone(timeZone)
  const list = names.map((name) =>
    format === 'xlsx'
      ? `${name}::TIMESTAMP AS ${name}`
      : `regexp_replace(replace(${name}::VARCHAR, ' ', 'T'), '[+-]\\d\\d$', '\\0:00') AS ${name}`,
  )
  return withDeclarations(
    await workspace.table(`SELECT * REPLACE (${list.join(', ')}) FROM ${scan(table)}`),
    table.columns,
  )
}
