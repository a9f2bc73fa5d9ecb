// Prepares the table of a PostgreSQL sink: creates it, adds and widens columns, and refuses values that do not fit.
import { familyOf, isInteger, nameList, quoteName, quoteText, scan, toText } from '../../data/columns.ts'
import { cascadeRefused } from '../load-plan.ts'
import { firstMisfit, integerCapacity, valueInvalid } from '../value-fit.ts'
import { ensureEnum, enumType } from './enums.ts'
import { copyIn } from './copy-in.ts'
import { copyOut, tableName } from './session.ts'
import { prepareColumns } from '../prepare-columns.ts'
import { withoutDependents } from '../../replication/postgres-dependents.ts'
import type { Client } from 'pg'
import type { Column, Table } from '../../data/columns.ts'
import type { Workspace } from '../../data/workspace.ts'
import type { StoredColumn } from '../inferred-columns.ts'
import type { LoadPlan } from '../load-plan.ts'
import type { Capacity } from '../value-fit.ts'
import type { PostgresOptions } from './session.ts'

/** Empty if there is no such table. A domain is shown as its base type. */
export async function columnTypes(
  client: Client,
  table: string,
): Promise<Map<string, { type: string; isDomain: boolean }>> {
  const { rows } = await client.query<{ name: string; type: string; isDomain: boolean }>(
    `SELECT attname AS name, typtype = 'd' AS "isDomain",
       CASE typtype WHEN 'd' THEN format_type(typbasetype, typtypmod) ELSE format_type(atttypid, atttypmod) END AS type
     FROM pg_attribute JOIN pg_type ON pg_type.oid = atttypid
     WHERE attrelid = to_regclass($1) AND attnum > 0 AND NOT attisdropped`,
    [table],
  )
  return new Map(rows.map(({ name, ...declared }) => [name, declared]))
}

/** Creates the enum types of new columns in the table's schema, and extends those of existing columns. */
export async function withEnums(client: Client, options: PostgresOptions, table: Table): Promise<Table> {
  const { schema = 'public' } = options
  const existing = await columnTypes(client, tableName(options))
  const columns = []
  for (const column of table.columns) {
    const { postgresEnum: declared } = column
    const current = existing.get(column.name)?.type
    const type = declared && enumType(schema, declared)
    const isSame = 'SELECT WHERE to_regtype($1) = to_regtype($2)'
    if (
      declared &&
      type &&
      (current === undefined || (await client.query(isSame, [current, type])).rowCount === 1)
    ) {
      await ensureEnum(client, schema, declared)
      columns.push({ ...column, postgresType: type })
    } else columns.push(column)
  }
  return { ...table, columns }
}

const newTypeOf = (column: Column): string => column.postgresType ?? postgresType(column.type)

export async function prepareTarget(
  workspace: Workspace,
  client: Client,
  target: string,
  plan: LoadPlan,
): Promise<Table> {
  const { rows: stored } = await client.query<StoredColumn>(
    `SELECT coalesce(given, attname::text) AS name, format_type(atttypid, NULL) AS type, coalesce(col_description(attrelid, attnum), '') AS comment
     FROM pg_attribute LEFT JOIN unnest($2::text[]) AS given ON given::name = attname
     WHERE attrelid = to_regclass($1) AND attnum > 0 AND NOT attisdropped`,
    [target, plan.rows.columns.map(({ name }) => name)],
  )
  const filled = (name: string): string => `FROM ${target} WHERE ${quoteName(name)} IS NOT NULL`
  const comment = ([name, text]: [string, string]): string =>
    `COMMENT ON COLUMN ${target}.${quoteName(name)} IS ${quoteText(text)};`
  const alter = (column: Column, text: string): Promise<void> =>
    withoutDependents(client, target, [column.name], async () => {
      const type = newTypeOf(column)
      await client.query(
        `ALTER TABLE ${target} ALTER ${quoteName(column.name)} TYPE ${type} USING (${text})::${type}`,
      )
    })
  /** ALTER changes every row, so no row may be hidden from a check, or be written after it. */
  async function onAllRows<T>(read: () => Promise<T>): Promise<T> {
    await client.query(`LOCK ${target} IN EXCLUSIVE MODE; SET LOCAL row_security = off`)
    const result = await read()
    await client.query('RESET row_security')
    return result
  }
  return prepareColumns(workspace, plan, {
    existing: stored,
    normalizesJson: true,
    typeOf: newTypeOf,
    hasValue: async (name) =>
      (await onAllRows(() => client.query(`SELECT ${filled(name)} LIMIT 1`))).rowCount === 1,
    printedValues: (name) =>
      onAllRows(() =>
        copyOut(workspace, client, `SELECT DISTINCT ${quoteName(name)}::text ${filled(name)}`, 1),
      ),
    retype: (column) => alter(column, 'NULL'),
    async convert(column, { replacements }, mark) {
      await client.query('CREATE TEMP TABLE troupe_texts (printed text, converted text)')
      await copyIn(workspace, client, 'troupe_texts', replacements)
      // USING allows no subquery, and an UPDATE would fire the table's triggers.
      await client.query(`CREATE INDEX ON troupe_texts USING hash (printed); ANALYZE troupe_texts;
        CREATE FUNCTION pg_temp.troupe_text(text) RETURNS text LANGUAGE sql STABLE STRICT
          AS 'SELECT coalesce((SELECT converted FROM troupe_texts WHERE printed = $1), $1)'`)
      await alter(column, `pg_temp.troupe_text(${quoteName(column.name)}::text)`)
      await client.query(
        `DROP FUNCTION pg_temp.troupe_text(text); DROP TABLE troupe_texts; ${comment([column.name, mark])}`,
      )
    },
    prepare: (rows) => createColumns(workspace, client, target, { ...plan, rows }),
    mark: (comments) => client.query(Array.from(comments, comment).join('')),
  })
}

async function createColumns(
  workspace: Workspace,
  client: Client,
  target: string,
  { rows, key }: LoadPlan,
): Promise<void> {
  const existing = await columnTypes(client, target)
  const added = []
  for (const column of rows.columns) {
    const name = quoteName(column.name)
    // PostgreSQL shortens names to 63 bytes.
    const found = existing.get(
      new TextDecoder().decode(Buffer.from(column.name).subarray(0, 63), { stream: true }),
    )
    const type = found?.type ?? column.postgresType ?? postgresType(column.type)
    if (found === undefined) added.push(`${name} ${type}`)
    if (type === column.postgresType || (found === undefined && column.type !== 'TIMESTAMP_NS')) continue
    const misfit = await misfitOf(workspace, rows, column, type)
    if (misfit === null) continue
    const wider = found?.isDomain === false ? widened(type, column) : undefined
    if (wider === undefined || (await misfitOf(workspace, rows, column, wider)) !== null)
      throw valueInvalid(type, column.name, misfit)
    await client.query(`ALTER TABLE ${target} ALTER ${name} TYPE ${wider}`)
    workspace.warn(`The column ${name} was widened from ${type} to ${wider}`)
  }
  if (existing.size > 0) {
    for (const column of added) await client.query(`ALTER TABLE ${target} ADD COLUMN ${column}`)
    return
  }
  if (key.length > 0) added.push(`PRIMARY KEY (${nameList(key)})`)
  await client.query(`CREATE TABLE ${target} (${added.join(', ')})`)
}

/** The elements of an array of numbers or times are checked one by one. */
async function misfitOf(
  workspace: Workspace,
  rows: Table,
  column: Column,
  type: string,
): Promise<string | null> {
  const capacity = capacityOf(type.replace(/\[\]$/, ''))
  if (!type.endsWith('[]')) return firstMisfit(workspace, rows, column, capacity)
  if (capacity === undefined || capacity.kind === 'text') return null
  const tokens = `regexp_extract_all(regexp_replace(${toText(column)}, '^.*=', ''), '[^][{},"]+')`
  const elements = await workspace.table(
    `SELECT trim(token) AS element FROM (SELECT unnest(${tokens}) AS token FROM ${scan(rows)}) WHERE lower(trim(token)) NOT IN ('', 'null')`,
  )
  return firstMisfit(workspace, elements, { name: 'element', type: 'VARCHAR' }, capacity)
}

const integerBits: Readonly<Record<string, number>> = { smallint: 16, integer: 32, bigint: 64 }

function capacityOf(type: string): Capacity | undefined {
  const [, name = type, first, second] = /^([a-z ]+)\((\d+)(?:,(-?\d+))?\)[a-z ]*$/.exec(type) ?? []
  const bits = integerBits[type]
  if (bits !== undefined) return integerCapacity(bits, true)
  if (type === 'numeric') return { kind: 'decimal' }
  if (name === 'numeric')
    return {
      kind: 'decimal',
      scale: Number(second),
      wholeDigits: Number(first) - Number(second),
      allowsNaN: true,
    }
  if (type === 'money') return { kind: 'decimal', scale: 2 }
  if (type === 'real') return { kind: 'float', type: 'FLOAT' }
  if (type === 'double precision') return { kind: 'float', type: 'DOUBLE' }
  if (type === 'date') return { kind: 'time', digits: 'date' }
  if (/^time(stamp)?( |$)/.test(name)) {
    const isTimeOfDay = !name.startsWith('timestamp')
    return { kind: 'time', digits: Number(first ?? 6), isTimeOfDay, ignoresOffset: type.includes('without') }
  }
  return name.startsWith('character') && first !== undefined
    ? { kind: 'text', length: Number(first) }
    : undefined
}

/**
 * A type that holds all values of the target and of the source. A limit that someone chose is lifted only if the
 * source declares a wider type; `bigint` is also what a first batch of whole numbers gets.
 */
function widened(type: string, { postgresType: declared, type: engineType }: Column): string | undefined {
  if (declared === undefined)
    return type === 'bigint' && familyOf(engineType) === 'number' ? 'numeric' : undefined
  if (type in integerBits && declared in integerBits) return declared
  const both = (pattern: RegExp): boolean => pattern.test(type) && pattern.test(declared)
  if (both(/^(smallint|integer|bigint|numeric(\(.*\))?)$/)) return 'numeric'
  if (both(/^(text|character varying(\(\d+\))?)$/)) return declared
  if (both(/^timestamp(\(\d\))? with time zone$/) || both(/^(date|timestamp(\(\d\))? without time zone)$/))
    return declared
  return type === 'real' && declared === 'double precision' ? declared : undefined
}

function postgresType(type: string): string {
  if (familyOf(type) === 'json') return 'jsonb'
  // A fixed scale would round the values of a later run.
  if (/^(DECIMAL|UBIGINT)/.test(type)) return 'numeric'
  if (isInteger(type)) return 'bigint'
  if (/^(BOOLEAN|DATE|TIME|TIMESTAMP|TIMESTAMP WITH TIME ZONE|UUID|INTERVAL)$/.test(type)) return type
  if (familyOf(type) === 'time') return 'timestamp'
  return { DOUBLE: 'double precision', FLOAT: 'real', BLOB: 'bytea' }[type] ?? 'text'
}

/** Throws `key-invalid` if deleting every row would delete or change rows of another table. */
export async function checkNoCascade(client: Client, target: string): Promise<void> {
  const { rows } = await client.query<{ child: string; condition: string }>(
    `SELECT conrelid::regclass::text AS child, (SELECT string_agg(format('%I IS NOT NULL', attname), ' AND ')
       FROM pg_attribute WHERE attrelid = conrelid AND attnum = ANY (conkey)) AS condition
     FROM pg_constraint WHERE confrelid = $1::regclass AND conrelid <> confrelid AND confdeltype IN ('c', 'n', 'd')`,
    [target],
  )
  // The lock keeps other transactions from adding a reference after the check.
  if (rows.length > 0) await client.query(`LOCK ${target} IN EXCLUSIVE MODE`)
  for (const { child, condition } of rows) {
    const found = await client.query(`SELECT FROM ${child} WHERE ${condition} LIMIT 1`)
    if (found.rowCount !== 0) throw cascadeRefused(target, child)
  }
}
