// PostgreSQL cuts names at 63 bytes. A sink records the full name behind each cut one, so that no second name can use it.
import { Fault } from 'troupe'
import type { Client } from 'pg'

/**
 * Call it in the load's transaction, once the table exists. A record has the table's OID, so dropping the table frees
 * its names. Returns whether the table's name was recorded for the first time. Throws `option-invalid`.
 */
export async function claimLongNames(
  client: Client,
  { target, loads }: { target: string; loads: string },
  table: string,
  columns: readonly string[],
): Promise<boolean> {
  const { rows } = await client.query<{ kind: string; given: string; cut: string; oid: number }>(
    `SELECT kind, given, given::name AS cut, to_regclass($1)::oid AS oid
     FROM (SELECT 'table', $2::text UNION ALL SELECT 'column', unnest($3::text[])) AS names (kind, given)
     WHERE octet_length(given::name::text) < octet_length(given)`,
    [target, table, columns],
  )
  let isNewTableName = false
  for (const { kind, given, cut, oid } of rows) {
    const prefix = `name:${JSON.stringify([oid, kind, cut])}:`
    await client.query('SELECT pg_advisory_xact_lock(hashtext($1))', [`names:${oid}`])
    const claims = await client.query<{ id: string }>(`SELECT id FROM ${loads} WHERE starts_with(id, $1)`, [
      prefix,
    ])
    const owner = claims.rows[0]?.id.slice(prefix.length)
    if (owner === given) continue
    if (owner !== undefined)
      throw new Fault(
        'option-invalid',
        `PostgreSQL cuts the ${kind} names "${given}" and "${owner}" to the same name "${cut}"`,
        {
          hint: 'Use a name that differs within its first 63 bytes. A Cyrillic letter takes two.',
        },
      )
    await client.query(`INSERT INTO ${loads} (id) VALUES ($1)`, [prefix + given])
    isNewTableName ||= kind === 'table'
  }
  return isNewTableName
}
