// Creates Troupe's own publications, so that they do not make PostgreSQL refuse the application's writes.
//
// PostgreSQL 18 refuses updates and deletes if a publication lacks a generated column of the table's replica identity.
// Troupe's publications therefore always have the stored generated columns: a migration may add such a column, or set
// REPLICA IDENTITY FULL, while nothing reads the slot.
import { quoteName } from '../../data/columns.ts'
import type { Client } from 'pg'

/** SQL for whether the server has that rule, and the option `publish_generated_columns`. */
export const checksGeneratedColumns = `current_setting('server_version_num')::int >= 180000`

export function publishGeneratedSql(publication: string): string {
  return `ALTER PUBLICATION ${quoteName(publication)} SET (publish_generated_columns = stored)`
}

/** @param table quoted; without it, the publication starts empty */
export async function createPublication(client: Client, name: string, table?: string): Promise<void> {
  const { rows } = await client.query<{ checks: boolean }>(`SELECT ${checksGeneratedColumns} AS checks`)
  const tables = table === undefined ? '' : `FOR TABLE ${table}`
  const generated = rows[0]?.checks === true ? ', publish_generated_columns = stored' : ''
  await client.query(
    `CREATE PUBLICATION ${quoteName(name)} ${tables} WITH (publish_via_partition_root${generated})`,
  )
}

/**
 * Adds the generated columns to a publication of an earlier Troupe or PostgreSQL, if this user owns it. The publication
 * keeps its tables, so the slot loses no change.
 */
export async function repairPublication(client: Client, name: string): Promise<void> {
  const { rowCount } = await client.query(
    `SELECT FROM pg_publication p
     WHERE pubname = $1 AND to_jsonb(p) ->> 'pubgencols' = 'n' AND pg_has_role(pubowner, 'USAGE')`,
    [name],
  )
  if (rowCount !== 0) await client.query(publishGeneratedSql(name))
}
