// Shows a statement only the rows of its tenant.
//
// The table is in a schema that `statement-check.ts` lets no statement name, and a view takes its place. The view reads
// two variables of the statement's own connection, and has no rows if neither is set.
import { quoted } from './values.ts'
import type { DuckDBConnection } from '@duckdb/node-api'
import type { Scope } from '../../../../runtime/cell/tenants/scope.ts'
import type { TableColumns } from './protocol.ts'

export const tenantsSchema = 'every'

export function storedName({ name, belongsToTenants }: TableColumns): string {
  return belongsToTenants ? `${tenantsSchema}.${quoted(name)}` : quoted(name)
}

/** Without the materialized step, a statement's own conditions might run first, and fail with another tenant's value. */
export function scopedView(table: TableColumns): string {
  const isVisible = "getvariable('sees_all') OR _tenant = getvariable('tenant')"
  return `CREATE OR REPLACE VIEW ${quoted(table.name)} AS
    WITH visible AS MATERIALIZED (FROM ${storedName(table)} WHERE ${isVisible}) FROM visible`
}

export async function enterScope(connection: DuckDBConnection, scope: Scope): Promise<void> {
  if (scope.kind === 'all') await connection.run('SET VARIABLE sees_all = true')
  else if (scope.kind === 'tenant') await connection.run('SET VARIABLE tenant = $1', [scope.tenant])
}
