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
  withoutTrailingZeros,
} from '../../data/columns.ts'
import { typeColumns } from '../../data/typing.ts'
import { Workspace } from '../../data/workspace.ts'
import { loadsTable, matchColumns, planLoad } from '../load-plan.ts'
import { claimScope, comparableIn, hasStaleParent, inScope, isStale, reportStale } from '../load-rule.ts'
import { inferredComment, isValue } from '../inferred-columns.ts'
import { prepareColumns, untypedComment } from '../untyped-columns.ts'
import { valueInvalid } from '../value-fit.ts'
import { attach } from './file.ts'
import type { Column, Table } from '../../data/columns.ts'
import type { Driver } from '../connector.ts'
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
    const list = (await own.describe(`FROM ${nameOf(options)}`)).map(
      ({ name, type }, index) =>
        `#${index + 1}${/^(INTERVAL|TIME WITH TIME ZONE)$/.test(type) ? '::VARCHAR' : ''} AS ${quoteName(name)}`,
    )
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
    const { rows, key, deletes, parents } = plan
    await own.confine([rows, deletes ?? rows, parents?.rows ?? rows])
    await own.query(`CREATE SCHEMA IF NOT EXISTS file.${quoteName(options.schema ?? 'main')};
      CREATE TABLE IF NOT EXISTS ${loads} (id VARCHAR PRIMARY KEY, loaded_at TIMESTAMPTZ DEFAULT now())`)
    if ((await own.value(`INSERT OR IGNORE INTO ${loads} (id) VALUES (${quoteText(loadId)})`)) === '0') {
      workspace.log('An earlier attempt has already written these rows')
      return
    }
    const convert = ({ name, type }: Column, text: string): Promise<unknown> =>
      own.query(`ALTER TABLE ${target} ALTER ${quoteName(name)} TYPE ${type} USING (${text})::${type}`)
    await prepareColumns(workspace, plan, {
      existing: names,
      marked: existing
        .filter(({ type, comment }) => type === 'VARCHAR' && comment === untypedComment)
        .map(({ name }) => name),
      inferred: new Map(
        existing.filter(({ comment }) => comment === inferredComment).map(({ name, type }) => [name, type]),
      ),
      typeOf: ({ type }) => type,
      hasValue: async (name, ignored) =>
        (await own.value(`SELECT 1 FROM ${target} WHERE ${isValue(quoteName(name), ignored)} LIMIT 1`)) !==
        null,
      retype: (column) => convert(column, 'NULL'),
      converter: {
        // DuckDB prints an exponent from 1e-5 on, and JavaScript from 1e-7 on.
        number: (value) =>
          withoutTrailingZeros(
            `if(regexp_matches(${value}::VARCHAR, 'e-0[56]'), TRY_CAST(${value}::VARCHAR AS DECIMAL(38,24))::VARCHAR, ${value}::VARCHAR)`,
          ),
        time: (value, minutes) =>
          `strftime(make_timestamp(epoch_us(${value}) + ${minutes * 60e6}), '%Y-%m-%d %H:%M:%S.%f')`,
        convert,
      },
      prepare: () => createColumns(own, options, plan),
      mark: (name, comment) =>
        own.query(`COMMENT ON COLUMN ${target}.${quoteName(name)} IS ${quoteText(comment)}`),
    })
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
