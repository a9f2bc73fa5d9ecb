// Follows a table that cannot be published by its checksum, and finds the rows that were only inserted.
import { nameList } from '../data/columns.ts'
import { replicaBatchBytesMax } from './change-buffer.ts'
import type { Client } from 'pg'
import type { TextRow } from '../data/columns.ts'
import type { Layout } from './evolution.ts'
import type { SourceTable } from './source-tables.ts'
import type { CopiedTable } from './target.ts'

export type Scan = Pick<CopiedTable, 'checksum' | 'snapshot'>

/** Without its last nulls, so that a new nullable column changes nothing. A value with these characters is quoted. */
const contentOf = ({ columns }: SourceTable): string => `rtrim(ROW(${nameList(columns)})::text, ',)')`
const sumOf = (filter = ''): string => `concat(count(*) ${filter}, ' ', sum(hash) ${filter})`

/** Whether a row was written after the snapshot `$1`. A wrong answer, as for some subtransactions, fails the checksum. */
const isNew = `(age(xmin) BETWEEN 0 AND (SELECT age(pg_snapshot_xmax($1)::xid))
  OR xmin = ANY (ARRAY(SELECT pg_snapshot_xip($1)::xid)))`

/** The checksum changes whenever a row does. */
export async function scanTable(client: Client, table: SourceTable): Promise<Scan> {
  const { rows } = await client.query<Scan>(`SELECT ${sumOf()} AS checksum, pg_current_snapshot() AS snapshot
    FROM (SELECT hashtextextended(${contentOf(table)}, 0) AS hash FROM ${table.from}) AS hashes`)
  return rows[0] ?? {}
}

/** Whether a checksum still describes the target after its columns have been altered. */
export function keepsChecksum({ columns }: Layout, after: Layout): boolean {
  return (
    columns.every(({ number }, index) => after.columns[index]?.number === number) &&
    after.columns.slice(columns.length).every(({ fill }) => fill === null)
  )
}

/** The rows that were inserted since a scan. Undefined if any other row has changed, or they exceed a batch. */
export async function insertedSince(
  client: Client,
  table: SourceTable,
  before: Scan,
): Promise<{ scan: Scan; rows: TextRow[] } | undefined> {
  await client.query('BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY')
  try {
    const values = [before.snapshot]
    const sums = await client.query<Scan & { earlier: string; bytes: string | null }>(
      `SELECT ${sumOf()} AS checksum, pg_current_snapshot() AS snapshot, ${sumOf('FILTER (WHERE bytes IS NULL)')} AS earlier, sum(bytes) AS bytes
       FROM (SELECT hashtextextended(${contentOf(table)}, 0) AS hash,
         CASE WHEN ${isNew} THEN octet_length(${contentOf(table)}) + 100 END AS bytes FROM ${table.from} OFFSET 0) AS hashes`,
      values,
    )
    const { checksum, snapshot, earlier, bytes } = sums.rows[0] ?? {}
    const scan = { checksum, snapshot }
    if (checksum === before.checksum) return { scan, rows: [] }
    if (earlier !== before.checksum || Number(bytes) > replicaBatchBytesMax) return undefined
    const { rows } = await client.query<TextRow>({
      text: `SELECT ${nameList(table.columns)} FROM ${table.from} WHERE ${isNew}`,
      values,
      rowMode: 'array',
      types: { getTypeParser: () => String },
    })
    return { scan, rows }
  } finally {
    await client.query('ROLLBACK')
  }
}
