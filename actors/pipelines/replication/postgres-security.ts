// The row security that people have added to the tables of a PostgreSQL replica. Names are quoted.
import type { Client } from 'pg'

export async function hasRowSecurity(client: Client, table: string): Promise<boolean> {
  return (
    (await client.query('SELECT FROM pg_class WHERE oid = to_regclass($1) AND relrowsecurity', [table]))
      .rowCount === 1
  )
}

/** Throws if a policy does not fit the table, as when it lacks a column. */
export async function inheritSecurity(client: Client, table: string, from: string): Promise<void> {
  if (!(await hasRowSecurity(client, from)) || (await hasRowSecurity(client, table))) return
  const { rows } = await client.query<{ statement: string }>(
    `SELECT format('CREATE POLICY %I ON %s AS %s FOR %s TO %s %s %s', policyname, $1::text, permissive, cmd,
       (SELECT string_agg(quote_ident(role), ',') FROM unnest(roles) AS role),
       'USING (' || qual || ')', 'WITH CHECK (' || with_check || ')') AS statement
     FROM pg_policies WHERE ARRAY[schemaname, tablename]::text[] = parse_ident($2)`,
    [table, from],
  )
  await client.query(`ALTER TABLE ${table} ENABLE ROW LEVEL SECURITY`)
  for (const { statement } of rows) await client.query(statement)
}
