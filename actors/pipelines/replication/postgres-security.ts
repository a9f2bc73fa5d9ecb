// The row security that people have added to the tables of a PostgreSQL replica. Names are quoted.
import type { Client } from 'pg'

export async function hasRowSecurity(client: Client, table: string): Promise<boolean> {
  return (
    (await client.query('SELECT FROM pg_class WHERE oid = to_regclass($1) AND relrowsecurity', [table]))
      .rowCount === 1
  )
}

async function policiesOf(client: Client, table: string): Promise<{ name: string; rule: string }[]> {
  const { rows } = await client.query<{ name: string; rule: string }>(
    `SELECT quote_ident(policyname) AS name, format('AS %s FOR %s TO %s %s %s', permissive, cmd,
       (SELECT string_agg(quote_ident(role), ',') FROM unnest(roles) AS role),
       'USING (' || qual || ')', 'WITH CHECK (' || with_check || ')') AS rule
     FROM pg_policies WHERE ARRAY[schemaname, tablename]::text[] = parse_ident($1) ORDER BY rule`,
    [table],
  )
  return rows
}

/** See `TargetTransaction.inheritSecurity`. Also throws if a policy does not fit the table, as when it lacks a column. */
export async function inheritSecurity(
  client: Client,
  table: string,
  from: string,
  takes: 'name' | 'rows',
): Promise<void> {
  if (!(await hasRowSecurity(client, from))) return
  const isSecured = await hasRowSecurity(client, table)
  if (isSecured && takes === 'name') return
  const [own, inherited] = [await policiesOf(client, table), await policiesOf(client, from)]
  if (!isSecured && own.length === 0) {
    for (const { name, rule } of inherited) await client.query(`CREATE POLICY ${name} ON ${table} ${rule}`)
  } else if (
    own.length !== inherited.length ||
    own.some(({ rule }, index) => rule !== inherited[index]?.rule)
  ) {
    // Permissive policies add up, so no combination of the two sets would be safe for the rows of both tables.
    throw new Error(
      `It takes the ${takes} of ${from}, whose row security has other policies; give both tables the same policies`,
    )
  }
  if (!isSecured) await client.query(`ALTER TABLE ${table} ENABLE ROW LEVEL SECURITY`)
}
