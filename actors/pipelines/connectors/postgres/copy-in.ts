// Sends the rows of a table to PostgreSQL with COPY.
import { createReadStream } from 'node:fs'
import { rm } from 'node:fs/promises'
import { pipeline } from 'node:stream/promises'
import { nameList, quoteText, scan } from '../../data/columns.ts'
import { loadLibrary } from '../../data/libraries.ts'
import { toPostgresText } from './values.ts'
import type { Client } from 'pg'
import type { Table } from '../../data/columns.ts'
import type { Workspace } from '../../data/workspace.ts'

/** One Parquet row group. */
const sliceRows = 122_880

export async function copyIn(
  workspace: Workspace,
  client: Client,
  target: string,
  table: Table,
): Promise<void> {
  const { default: copy } = await loadLibrary('pg-copy-streams', () => import('pg-copy-streams'))
  // Unquoted, a lone `\.` would end the data.
  const quoting = table.columns.length === 1 ? ', FORCE_QUOTE *' : ''
  async function send(file: string): Promise<void> {
    const stream = client.query(
      copy.from(`COPY ${target} (${nameList(table.columns)}) FROM STDIN (FORMAT csv)`),
    )
    await pipeline(createReadStream(file, { highWaterMark: 1024 * 1024 }), stream)
    await rm(file)
  }
  // DuckDB formats the next slice while PostgreSQL loads the previous one.
  let sending = Promise.resolve()
  for (let start = 0; start < table.rows; start += sliceRows) {
    const file = workspace.file('csv')
    const formatting =
      workspace.query(`COPY (SELECT ${table.columns.map(toPostgresText).join(', ')} FROM ${scan(table)}
      WHERE file_row_number BETWEEN ${start} AND ${start + sliceRows - 1})
      TO ${quoteText(file)} (FORMAT csv, HEADER false${quoting})`)
    // Both must have ended before an error closes the workspace.
    await Promise.allSettled([sending, formatting])
    await Promise.all([sending, formatting])
    sending = send(file)
  }
  await sending
}
