// PostgreSQL cuts names at 63 bytes. A sink records the full name behind each cut one, so that no second name can use it.
import { Fault } from 'troupe'
import type { Client } from 'pg'

/** Matches `runs/PROJECT/PIPELINE/RUN/TASK`. The two groups identify the task across runs. */
const runLoadId = '^runs/([^/]+/[^/]+/)[^/]+/(.+)$'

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

/**
 * Call it when a long name first claims an existing table, which may have been loaded under another long name. A load
 * that `overwrites` rows keeps a copy of them. Returns a warning. Throws `option-invalid` for another task's table.
 */
export async function adoptCutTable(
  client: Client,
  { target, loads }: { target: string; loads: string },
  loadId: string,
  overwrites: boolean,
): Promise<string> {
  const warning = `PostgreSQL cuts the name ${target} at 63 bytes. The existing table with the cut name is used`
  const {
    rows: [table],
  } = await client.query<{ cut: string; copy: string; mayCopy: boolean; hasPolicies: boolean }>(
    `SELECT relname AS cut, relnamespace::regnamespace || '._troupe_before_' || txid_current() AS copy,
       has_schema_privilege(relnamespace, 'CREATE') AS "mayCopy", relrowsecurity AS "hasPolicies"
     FROM pg_class WHERE oid = to_regclass($1) AND relkind IN ('r', 'p') AND has_table_privilege(oid, 'SELECT')`,
    [target],
  )
  if (table === undefined || (await client.query(`SELECT FROM ${target} LIMIT 1`)).rowCount === 0)
    return warning
  // A load's record and its rows have the same xmin, because one transaction wrote both.
  // A task that has loaded into this schema before may share the table on purpose.
  const {
    rows: [writer],
  } = await client.query<{ task: string }>(
    `WITH earlier AS (SELECT regexp_replace(id, $2, '\\1\\2') AS task, xmin AS load FROM ${loads} WHERE id <> $1 AND id ~ $2)
     SELECT task FROM earlier WHERE $1 ~ $2 AND load IN (SELECT xmin FROM ${target})
       AND regexp_replace($1, $2, '\\1\\2') NOT IN (SELECT task FROM earlier) LIMIT 1`,
    [loadId, runLoadId],
  )
  if (writer !== undefined)
    throw new Fault(
      'option-invalid',
      `PostgreSQL cuts the name ${target} to "${table.cut}", which has rows of the task ${writer.task}`,
      {
        hint: `Use a name that differs within its first 63 bytes. To share that table, name it "${table.cut}".`,
      },
    )
  if (!overwrites) return warning
  if (!table.mayCopy) return `${warning}. This user may not create a table for a copy of its earlier rows`
  await client.query(`CREATE TABLE ${table.copy} AS TABLE ${target}`)
  if (table.hasPolicies) await client.query(`ALTER TABLE ${table.copy} ENABLE ROW LEVEL SECURITY`)
  return `${warning}. Its earlier rows are kept in ${table.copy}; drop that copy if you do not need them`
}
