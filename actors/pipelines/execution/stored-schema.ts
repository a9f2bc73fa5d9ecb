// The schema of a source of records only grows: a known field is null where the records of a run lack it.
import { quoteName, scan, withDeclarations } from '../data/columns.ts'
import { formatOfPath } from '../formats/formats.ts'
import type { Column, Table } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'
import type { Resolved } from './endpoint.ts'

/** Unlike a table or a file with a header, records do not say which columns exist. */
export function hasOptionalFields({ connector, options }: Resolved): boolean {
  const name = ['s3', 'http-file'].includes(connector.name)
    ? (options['format'] ?? formatOfPath(String(options['path'])))
    : connector.name
  return connector.isBroker === true || ['http', 'json', 'jsonl', 'entities'].includes(name as string)
}

export async function withKnownColumns(
  workspace: Workspace,
  table: Table,
  known: readonly Column[],
): Promise<Table> {
  const list = new Map(
    known.map(({ name, type }) => [name.toLowerCase(), `NULL::${type} AS ${quoteName(name)}`]),
  )
  for (const { name } of table.columns) list.set(name.toLowerCase(), quoteName(name))
  if (list.size === table.columns.length) return table
  const filled = await workspace.table(`SELECT ${[...list.values()].join(', ')} FROM ${scan(table)}`)
  return withDeclarations(filled, table.columns)
}
