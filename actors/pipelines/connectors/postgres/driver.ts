// Reads and writes PostgreSQL tables with COPY.
import { familyOf, nameList, quoteName, quoteText } from '../../data/columns.ts'
import { conflictClause, loadsTable, matchColumns, planLoad } from '../load-plan.ts'
import { claimScope, hasStaleParent, inScope, isStale, reportStale } from '../load-rule.ts'
import { project } from '../projection.ts'
import { copyIn } from './copy-in.ts'
import { adoptCutTable, claimLongNames } from './long-names.ts'
import { connect, copyOut, tableName, withSchema } from './session.ts'
import { checkNoCascade, columnTypes, prepareTarget, withEnums } from './target.ts'
import { keepScales, planOf, plansOf, typeRows } from './values.ts'
import type { Client } from 'pg'
import type { Column, Table } from '../../data/columns.ts'
import type { Driver, TableSchema } from '../connector.ts'
import type { SinkOptions } from '../load-plan.ts'
import type { PostgresOptions } from './session.ts'
import type { SourcePlan } from './values.ts'

export const postgres: Driver<
  PostgresOptions & SinkOptions & { readonly query?: string; readonly cursor?: string }
> = {
  async read(given, context) {
    const { workspace, cursor, limit, isPostgresCopy } = context
    await using client = await connect(given, workspace.signal)
    const options = given.query === undefined ? await withSchema(client, given) : given
    const source = `${options.query?.replace(/;\s*$/, '') ?? `TABLE ${tableName(options)}`}\n`
    const name = quoteName(options.cursor ?? '')
    await client.query('BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY')
    const [schema] = options.query === undefined ? await tablesOf(client, options.schema, options.table) : []
    const all = await plansOf(client, source, schema?.primaryKey)
    const { columns: plans, typing, isProjected } = project(all, context)
    const isFiltered = 'SELECT WHERE row_security_active($1::text)'
    if (
      options.query === undefined &&
      !isProjected &&
      (await client.query(isFiltered, [tableName(options)])).rowCount === 1
    )
      workspace.warn(
        `Row security may hide rows of ${tableName(options)} from this user; a user with BYPASSRLS reads all`,
      )
    // Text may sort differently in PostgreSQL, so only numbers and times are filtered there.
    const sourceType = plans.find((plan) => plan.name === cursor?.column.name)?.type ?? 'VARCHAR'
    const filter =
      cursor !== undefined && sourceType === cursor.column.type && familyOf(sourceType) !== 'text'
        ? `WHERE ${name} >= ${quoteText(cursor.value)} OR ${name} IS NULL`
        : ''
    const select = `SELECT ${nameList(plans)} FROM (${source}) AS source (${nameList(all)}) ${filter} LIMIT ${limit ?? 'ALL'}`
    const relation = await copyOut(workspace, client, select, plans.length)
    const mayBeText = (plan: SourcePlan): boolean => isPostgresCopy === true && plan.name !== options.cursor
    const exact = await keepScales(workspace, relation, plans, mayBeText)
    return { table: await typeRows(workspace, relation, exact, typing), isProjected }
  },

  async write(given, table, { workspace, loadId }) {
    await using client = await connect(given, workspace.signal)
    const options = await withSchema(client, given)
    const target = tableName(options)
    const loads = tableName({ ...options, table: loadsTable })
    const existing = [...(await columnTypes(client, target)).keys()]
    const plan = await planLoad(workspace, ...(await matchColumns(workspace, table, options, existing)))
    if ((await columnTypes(client, loads)).size === 0) {
      await client.query(`SELECT pg_advisory_xact_lock(hashtext(${quoteText(loads)}));
        CREATE TABLE IF NOT EXISTS ${loads} (id text PRIMARY KEY, loaded_at timestamptz DEFAULT now())`)
    }
    const declared = await withEnums(client, options, plan.rows)
    await client.query(`BEGIN; SELECT pg_advisory_xact_lock(hashtext(${quoteText(target)}))`)
    const claim = await client.query(`INSERT INTO ${loads} (id) VALUES ($1) ON CONFLICT DO NOTHING`, [loadId])
    if (claim.rowCount === 0) {
      workspace.log('An earlier attempt has already written these rows')
      return
    }
    const rows = await prepareTarget(workspace, client, target, { ...plan, rows: declared })
    const names = rows.columns.map(({ name }) => name)
    if ((await claimLongNames(client, { target, loads }, options.table, names)) && existing.length > 0)
      workspace.warn(
        await adoptCutTable(client, { target, loads }, loadId, plan.clears || plan.key.length > 0),
      )
    async function stage(name: string, staged: Table): Promise<void> {
      await client.query(
        `CREATE TEMP TABLE ${name} ON COMMIT DROP AS SELECT ${nameList(staged.columns)} FROM ${target} LIMIT 0`,
      )
      await copyIn(workspace, client, name, staged)
    }
    const owned = `${target} AS stored WHERE ${inScope(plan)}`
    const same = plan.key
      .map((name) => `excluded.${quoteName(name)} = stored.${quoteName(name)}`)
      .join(' AND ')
    await claimScope(
      plan,
      { table: options.table, owned, loads },
      async (sql) => (await client.query<object>(sql)).rows,
    )
    // Unlike TRUNCATE, DELETE lets readers see the old rows until the commit.
    if (plan.clears && plan.key.length === 0) {
      await checkNoCascade(client, target)
      await client.query(`DELETE FROM ${owned}`)
    }
    if (plan.deletes !== undefined && plan.deletes.rows > 0) {
      await stage('troupe_deletes', plan.deletes)
      await client.query(`DELETE FROM ${owned} AND EXISTS (
        SELECT FROM troupe_deletes excluded WHERE ${same} AND NOT ${isStale(plan, 'delete', comparable)})`)
    }
    if (plan.key.length === 0) await copyIn(workspace, client, target, rows)
    else {
      await stage('troupe_rows', rows)
      if (plan.parents !== undefined) {
        await stage('troupe_parents', plan.parents.rows)
        const isChild = plan.parents.key.map(
          (name) => `excluded.${quoteName(name)} = stored.${quoteName(name)}`,
        )
        await client.query(`DELETE FROM ${owned} AND NOT EXISTS (SELECT FROM troupe_rows excluded WHERE ${same}) AND EXISTS (
          SELECT FROM troupe_parents excluded WHERE ${isChild.join(' AND ')} AND NOT ${isStale(plan, 'delete', comparable)})`)
        await client.query(
          `DELETE FROM troupe_rows excluded WHERE ${hasStaleParent(plan, owned, 'excluded', comparable)}`,
        )
      }
      // Rows that stay are not deleted, which keeps the rows that refer to them.
      if (plan.clears)
        await client.query(
          `DELETE FROM ${owned} AND NOT EXISTS (SELECT FROM troupe_rows excluded WHERE ${same})`,
        )
      const { rowCount } =
        await client.query(`INSERT INTO ${target} AS stored (${nameList(plan.rows.columns)}) OVERRIDING SYSTEM VALUE
        TABLE troupe_rows ${conflictClause(plan, isStale(plan, 'upsert', comparable))}`)
      reportStale(workspace, plan, plan.rows.rows - (rowCount ?? 0))
    }
    await client.query('COMMIT')
  },

  async tables(options, signal) {
    await using client = await connect(options, signal)
    return await tablesOf(client, options.schema)
  },
}

function comparable(row: string, { name, type }: Column): string {
  const cast = { number: 'numeric', time: 'timestamptz' }[familyOf(type) as string] ?? 'text COLLATE "C"'
  return `${row === 'loaded' ? 'excluded' : row}.${quoteName(name)}::${cast}`
}

const attributeNames = (relation: string, numbers: string): string => `
  (SELECT json_agg(attname ORDER BY array_position(${numbers}, attnum)) FROM pg_attribute
   WHERE attrelid = ${relation} AND attnum = ANY (${numbers}))`

/** Without `schema` and `only`, it also lists the tables that the user may read in the other schemas. */
export async function tablesOf(client: Client, schema?: string, only?: string): Promise<TableSchema[]> {
  type Found = Omit<TableSchema, 'columns'> & {
    attributes: [string, number, number, boolean, string | null][] | null
  }
  const listedName = `CASE nspname WHEN $1 THEN '' ELSE nspname || '.' END || relname`
  const { rows } = await client.query<Found>(
    `SELECT ${listedName} AS name, nullif(nspname, $1) AS schema, obj_description(c.oid, 'pg_class') AS comment,
      (SELECT json_agg(json_build_array(attname, atttypid::int8, atttypmod, NOT attnotnull, col_description(attrelid, attnum)) ORDER BY attnum)
       FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped) AS attributes,
      coalesce((SELECT ${attributeNames('conrelid', 'conkey')} FROM pg_constraint
       WHERE conrelid = c.oid AND contype = 'p'), '[]') AS "primaryKey",
      coalesce((SELECT json_agg(json_build_object('columns', ${attributeNames('conrelid', 'conkey')},
        'table', (SELECT ${listedName} FROM pg_class f JOIN pg_namespace s ON s.oid = relnamespace WHERE f.oid = confrelid),
        'references', ${attributeNames('confrelid', 'confkey')}))
       FROM pg_constraint WHERE conrelid = c.oid AND contype = 'f'), '[]') AS "foreignKeys"
     FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
     WHERE (nspname = $1 OR $3 AND nspname !~ '^(pg_|information_schema$)'
         AND has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'SELECT'))
       AND relname = coalesce($2, relname) AND relkind IN ('r', 'p', 'v', 'm')
       AND relname <> '${loadsTable}' ORDER BY nspname <> $1, nspname, relname`,
    [schema ?? 'public', only, schema === undefined && only === undefined],
  )
  return Array.from(rows, ({ name, attributes, primaryKey, foreignKeys, ...table }) => ({
    name,
    ...(table.schema && { schema: table.schema }),
    ...(table.comment && { comment: table.comment }),
    columns: Array.from(attributes ?? [], ([column, oid, modifier, isNullable, comment]) => ({
      name: column,
      type: planOf(column, oid, modifier).type ?? 'DECIMAL(38,9)',
      isNullable,
      ...(comment && { comment }),
    })),
    primaryKey,
    foreignKeys,
  }))
}
