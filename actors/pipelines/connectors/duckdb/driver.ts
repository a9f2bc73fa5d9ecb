// Reads and writes the tables of a DuckDB file.
import {
  familyOf,
  instantType,
  isInteger,
  nameList,
  quoteName,
  quoteText,
  scaleOf,
  scan,
  toText,
} from '../../data/columns.ts'
import { typeColumns } from '../../data/typing.ts'
import { Workspace } from '../../data/workspace.ts'
import { loadsTable, matchColumns, planLoad } from '../load-plan.ts'
import { claimScope, comparableIn, hasStaleParent, inScope, isStale, reportStale } from '../load-rule.ts'
import { prepareColumns } from '../prepare-columns.ts'
import { valueInvalid } from '../value-fit.ts'
import { attach } from './file.ts'
import type { Column, Table } from '../../data/columns.ts'
import type { Driver, TableSchema } from '../connector.ts'
import type { LoadPlan, SinkOptions } from '../load-plan.ts'

type DuckDbOptions = SinkOptions & { readonly path: string; readonly schema?: string }

const nameOf = ({ schema = 'main', table }: DuckDbOptions): string =>
  `file.${quoteName(schema)}.${quoteName(table)}`
const same = (names: readonly string[]): string =>
  names.map((name) => `stored.${quoteName(name)} = loaded.${quoteName(name)}`).join(' AND ')

export const duckdb: Driver<DuckDbOptions> = {
  async read(options, { workspace, limit, typing }) {
    await using own = new Workspace({ signal: workspace.signal, parent: workspace.folder })
    await using _ = await attach(own, options.path, 'read')
    // A view in the file could otherwise read any other file.
    await own.confine([])
    // Parquet would drop the microseconds of an interval, and the offset of a time.
    const list = []
    for (const [index, { name, type }] of (await own.describe(`FROM ${nameOf(options)}`)).entries()) {
      const value = `#${index + 1}`
      const tooLong = `SELECT 1 FROM ${nameOf(options)} WHERE length(ltrim(${value}::VARCHAR, '-')) > 38 LIMIT 1`
      const isTooLong = /^U?HUGEINT$/.test(type) && (await own.value(tooLong)) !== null
      if (isTooLong)
        workspace.warn(`${quoteName(name)} is read as text, because it has a number of 39 digits`)
      const isText = isTooLong || /^(INTERVAL|TIME WITH TIME ZONE)$/.test(type)
      list.push(`${value}${isText ? '::VARCHAR' : ''} AS ${quoteName(name)}`)
    }
    const table = await own.table(
      `SELECT ${list.join(', ')} FROM ${nameOf(options)} ${limit === undefined ? '' : `LIMIT ${limit}`}`,
    )
    if (typing.types === undefined) return { table: await workspace.table(`FROM ${scan(table)}`) }
    const texts = table.columns.map((column, index) => `${toText(column)} AS c${index}`)
    return {
      table: await typeColumns(
        workspace,
        `(SELECT ${texts.join(', ')} FROM ${scan(table)})`,
        table.columns,
        typing,
      ),
    }
  },

  async write(options, input, { workspace, loadId }) {
    await using own = new Workspace({ signal: workspace.signal, parent: workspace.folder })
    await using _ = await attach(own, options.path, 'write')
    const [target, loads] = [nameOf(options), nameOf({ ...options, table: loadsTable })]
    const existing = await columnsOf(own, options)
    const names = existing.map(({ name }) => name)
    const plan = await planLoad(workspace, ...(await matchColumns(workspace, input, options, names)))
    const { key, deletes, parents } = plan
    await own.confine([plan.rows, deletes ?? [], parents?.rows ?? []].flat())
    await own.query(`CREATE SCHEMA IF NOT EXISTS file.${quoteName(options.schema ?? 'main')};
      CREATE TABLE IF NOT EXISTS ${loads} (id VARCHAR PRIMARY KEY, loaded_at TIMESTAMPTZ DEFAULT now())`)
    if ((await own.value(`INSERT OR IGNORE INTO ${loads} (id) VALUES (${quoteText(loadId)})`)) === '0') {
      workspace.log('An earlier attempt has already written these rows')
      return
    }
    const rows = await prepareTarget(own, options, plan)
    const owned = `${target} AS stored WHERE ${inScope(plan)}`
    await claimScope(plan, { table: options.table.toLowerCase(), owned, loads }, (sql) => own.query(sql))
    // Comparing a number with a stored text would cast the text, and so match 7 with 007.
    const types = new Map((await columnsOf(own, options)).map(({ name, type }) => [name, type]))
    function loaded(table: Table): string {
      const list = table.columns.map(
        (column) => `${castTo(column, types.get(column.name) ?? column.type)} AS ${quoteName(column.name)}`,
      )
      return `(SELECT ${list.join(', ')} FROM ${scan(table)}) AS loaded`
    }
    const remove = (table: Table, by: readonly string[]): Promise<unknown> =>
      own.query(`DELETE FROM ${owned} AND EXISTS (
        FROM ${loaded(table)} WHERE ${same(by)} AND NOT ${isStale(plan, 'delete', comparableIn)})`)
    if (plan.clears) await own.query(`DELETE FROM ${owned}`)
    if (deletes !== undefined) await remove(deletes, key)
    if (parents !== undefined) await remove(parents.rows, parents.key)
    if (key.length === 0) await own.query(`INSERT INTO ${target} BY NAME FROM ${loaded(rows)}`)
    else {
      const columns = rows.columns.map(({ name }) => quoteName(name))
      const current = `(FROM ${loaded(rows)} WHERE NOT ${hasStaleParent(plan, owned, 'loaded', comparableIn)}) AS loaded`
      const written = await own.value(`MERGE INTO ${target} AS stored USING ${current} ON ${same(key)}
        WHEN MATCHED AND NOT ${isStale(plan, 'upsert', comparableIn)}
          THEN UPDATE SET ${columns.map((name) => `${name} = loaded.${name}`).join(', ')}
        WHEN NOT MATCHED THEN INSERT (${nameList(rows.columns)}) VALUES (${columns.map((name) => `loaded.${name}`).join(', ')})`)
      reportStale(workspace, plan, rows.rows - Number(written))
    }
    await own.query('COMMIT')
    workspace.isTargetNew = own.isTargetNew
    for (const warning of own.warnings) workspace.warn(warning)
  },

  async tables({ path, schema }, signal) {
    await using own = new Workspace({ signal })
    await using _ = await attach(own, path, 'read')
    await own.confine([])
    const isDefault = `lower(schema_name) = lower(${quoteText(schema ?? 'main')})`
    const inSchema = `database_name = 'file' AND ${schema === undefined ? "NOT starts_with(schema_name, '_troupe')" : isDefault}`
    const prefix = `if(${isDefault}, '', schema_name || '.')`
    const columns =
      await own.query(`SELECT ${prefix} || table_name, column_name, data_type, is_nullable, comment, if(${isDefault}, NULL, schema_name)
      FROM duckdb_columns() WHERE ${inSchema} AND NOT starts_with(table_name, '_troupe_') ORDER BY NOT ${isDefault}, 1, column_index`)
    const constraints =
      await own.query(`SELECT ${prefix} || table_name, to_json({columns: constraint_column_names, "table": ${prefix} || referenced_table,
        "references": referenced_column_names}), constraint_type FROM duckdb_constraints() WHERE ${inSchema}`)
    const keysOf = (table: string, kind: string): TableSchema['foreignKeys'] =>
      constraints
        .filter((row) => row[0] === table && row[2] === kind)
        .map(([, key]) => JSON.parse(key ?? '') as TableSchema['foreignKeys'][number])
    return Array.from(
      Map.groupBy(
        columns as [string, string, string, string, string | null, string | null][],
        ([table]) => table,
      ),
      ([table, rows]) => ({
        name: table,
        ...(rows[0]?.[5] && { schema: rows[0][5] }),
        columns: Array.from(rows, ([, name, type, nullable, comment]) => ({
          name,
          type,
          isNullable: nullable === 'true',
          ...(comment && { comment }),
        })),
        primaryKey: keysOf(table, 'PRIMARY KEY')[0]?.columns ?? [],
        foreignKeys: keysOf(table, 'FOREIGN KEY'),
      }),
    )
  },
}

function castTo(column: Column, type: string): string {
  if (type === 'JSON' && column.type !== type) return `to_json(${quoteName(column.name)})`
  return type === 'VARCHAR' ? toText(column) : `${quoteName(column.name)}::${type}`
}

async function columnsOf(
  workspace: Workspace,
  { schema = 'main', table }: DuckDbOptions,
): Promise<(Column & { comment: string })[]> {
  const rows =
    await workspace.query(`SELECT column_name, data_type, comment FROM duckdb_columns() WHERE database_name = 'file'
    AND lower(schema_name) = lower(${quoteText(schema)}) AND lower(table_name) = lower(${quoteText(table)})`)
  return rows.map(([name, type, comment]) => ({
    name: name ?? '',
    type: type ?? '',
    comment: comment ?? '',
  }))
}

async function prepareTarget(workspace: Workspace, options: DuckDbOptions, plan: LoadPlan): Promise<Table> {
  const target = nameOf(options)
  const filled = (name: string): string => `FROM ${target} WHERE ${quoteName(name)} IS NOT NULL`
  const alter = ({ name, type }: Column, text: string): string =>
    `ALTER TABLE ${target} ALTER ${quoteName(name)} TYPE ${type} USING (${text})::${type};`
  const comment = ([name, text]: [string, string]): string =>
    `COMMENT ON COLUMN ${target}.${quoteName(name)} IS ${quoteText(text)};`
  return prepareColumns(workspace, plan, {
    existing: await columnsOf(workspace, options),
    typeOf: ({ type }) => type,
    hasValue: async (name) => (await workspace.value(`SELECT 1 ${filled(name)} LIMIT 1`)) !== null,
    printedValues: (name) => `(SELECT DISTINCT ${quoteName(name)}::VARCHAR AS c0 ${filled(name)})`,
    retype: (column) => workspace.query(alter(column, 'NULL')),
    convert: (column, conversion, mark) =>
      workspace.query(
        alter(column, conversion.sql(`${quoteName(column.name)}::VARCHAR`)) + comment([column.name, mark]),
      ),
    prepare: (rows) => createColumns(workspace, options, { ...plan, rows }),
    mark: (comments) => workspace.query(Array.from(comments, comment).join('')),
  })
}

/** Creates the table, adds and widens columns, and refuses a value that a column would change. */
async function createColumns(
  workspace: Workspace,
  options: DuckDbOptions,
  { rows, clears, origin, scope = {} }: LoadPlan,
): Promise<void> {
  const target = nameOf(options)
  await workspace.query(`CREATE TABLE IF NOT EXISTS ${target} AS FROM ${scan(rows)} LIMIT 0`)
  const existing = await columnsOf(workspace, options)
  for (const column of rows.columns) {
    const name = quoteName(column.name)
    const type = existing.find((each) => each.name === column.name)?.type
    if (type === undefined) await workspace.query(`ALTER TABLE ${target} ADD COLUMN ${name} ${column.type}`)
    if (type === undefined || [column.type, 'VARCHAR', 'JSON'].includes(type)) continue
    const misfitIn = (from: string, own: string, other: string): Promise<string | null> =>
      workspace.value(`SELECT ${name}::VARCHAR FROM ${from}
        WHERE TRY_CAST(TRY_CAST(${name} AS ${other}) AS ${own}) IS DISTINCT FROM ${name} LIMIT 1`)
    // These casts can be undone, but would store true as 1, or an instant as a local time.
    const changesMeaning =
      column.type !== 'VARCHAR' && [type, column.type].some((one) => one === 'BOOLEAN' || one === instantType)
    const misfit = await (changesMeaning
      ? workspace.value(`SELECT any_value(${name})::VARCHAR FROM ${scan(rows)}`)
      : misfitIn(scan(rows), column.type, type))
    if (misfit === null) continue
    // A snapshot replaces every stored value, so the column can follow its source to another kind of type.
    const isSnapshot = clears && origin !== undefined && Object.keys(scope).length === 0
    if (isSnapshot && (changesMeaning || familyOf(type) !== familyOf(column.type))) {
      await workspace.query(
        `ALTER TABLE ${target} ALTER ${name} TYPE ${column.type} USING TRY_CAST(${name} AS ${column.type})`,
      )
      continue
    }
    const isExact = isInteger(column.type) || column.type.startsWith('DECIMAL')
    const wider = isExact ? `DECIMAL(38,${Math.max(scaleOf(type), scaleOf(column.type))})` : column.type
    if (
      changesMeaning ||
      familyOf(type) !== familyOf(column.type) ||
      ((await misfitIn(target, type, wider)) ?? (await misfitIn(scan(rows), column.type, wider))) !== null
    )
      throw valueInvalid(type, column.name, misfit)
    await workspace.query(`ALTER TABLE ${target} ALTER ${name} TYPE ${wider}`)
  }
}
