// Reads and writes SQLite tables. The driver is synchronous, so it yields between chunks and never waits for a lock.
import { isUtf8 } from 'node:buffer'
import { existsSync, mkdirSync } from 'node:fs'
import { dirname } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { setImmediate, setTimeout } from 'node:timers/promises'
import { Fault } from 'troupe'
import { familyOf, fitsNumber, instantType, isInteger, nameList, quoteName } from '../data/columns.ts'
import { encodeValue } from '../data/records.ts'
import { typeColumns } from '../data/typing.ts'
import { cascadeRefused, conflictClause, checkNewTable, loadsTable, planLoad } from './load-plan.ts'
import { claimScope, hasStaleParent, inScope, isStale, reportStale } from './load-rule.ts'
import { project } from './projection.ts'
import { valueInvalid } from './value-fit.ts'
import { prepareTarget } from './sqlite-columns.ts'
import { escapedResult, unescaped } from '../../shared/sqlite-text.ts'
import type { SQLInputValue } from 'node:sqlite'
import type { ColumnPlan } from '../data/column-profile.ts'
import type { Column, Table, TypeFamily } from '../data/columns.ts'
import type { Cursor, Driver, TableSchema } from './connector.ts'
import type { SinkOptions } from './load-plan.ts'

type ColumnInfo = { name: string; type: string; notnull: number; pk: number }
type ForeignKeyInfo = { id: number; table: string; from: string; to: string | null }

export const sqlite: Driver<SinkOptions & { readonly path: string }> = {
  async read({ path, table }, context) {
    const { workspace, cursor, limit } = context
    using database = await openSnapshot(path, workspace.signal)
    const { columns, typing, isProjected } = project(columnsOf(database, table), context)
    if (columns.length === 0) {
      throw new Fault('table-unknown', `There is no table ${quoteName(table)} in ${path}`, {
        hint: `Use one of ${nameList(tableNames(database))}.`,
      })
    }
    const [filter, ...values] = cursorFilter(cursor, columns)
    const select = database.prepare(
      escapedResult(
        `SELECT ${nameList(columns)} FROM ${quoteName(table)} ${filter} LIMIT ${limit ?? -1} OFFSET 0`,
        columns.length,
      ),
    )
    select.setReadBigInts(true)
    select.setReturnArrays(true)
    const stored = columns.map(() => new Set<TypeFamily>())
    const isBoolean = columns.map(({ type }) => /BOOL/i.test(type))
    const suspects = new Set<number>()
    function toText(value: unknown, index: number): string | null {
      if (value === null) return null
      const isFlag = isBoolean[index] === true && (value === 0n || value === 1n)
      const [family, text] = encodeValue(isFlag ? value === 1n : unescaped(value))
      stored[index]?.add(family)
      if (text.includes('\uFFFD')) suspects.add(index)
      return text
    }
    const spool = workspace.spool()
    for (const row of select.iterate(...values) as Iterable<unknown> as Iterable<unknown[]>) {
      spool.add(row.map(toText))
      if (spool.rows % 2048 === 0) await setImmediate(undefined, { signal: workspace.signal })
    }
    for (const [index, { name }] of columns.entries())
      if (suspects.has(index)) checkUtf8(database, table, name)
    const plans = columns.map((column, index) => planOf(column, [...(stored[index] ?? [])]))
    const typed = await typeColumns(workspace, spool.relation(plans.length), plans, typing)
    const declared = typed.columns.map((column, index) =>
      columns[index]?.pk === 0 ? column : { ...column, isKey: true },
    )
    return { table: { ...typed, columns: declared }, isProjected }
  },

  async write(options, table, { workspace, loadId }) {
    const plan = await planLoad(workspace, table, options)
    const target = quoteName(options.table)
    mkdirSync(dirname(options.path), { recursive: true })
    // Closing the database rolls back an unfinished transaction.
    using database = new DatabaseSync(options.path)
    await execWhenFree(database, 'BEGIN IMMEDIATE', workspace.signal)
    database.exec(`PRAGMA defer_foreign_keys = ON;
      CREATE TABLE IF NOT EXISTS ${loadsTable} (id TEXT PRIMARY KEY, loaded_at TEXT DEFAULT CURRENT_TIMESTAMP)`)
    if (database.prepare(`INSERT OR IGNORE INTO ${loadsTable} (id) VALUES (?)`).run(loadId).changes === 0) {
      workspace.log('An earlier attempt has already written these rows')
      return
    }
    if (options.mode === 'upsert' && columnsOf(database, options.table).length === 0)
      await checkNewTable(workspace, table)
    const loaded = await prepareTarget(
      workspace,
      database,
      options.table,
      columnsOf(database, options.table),
      plan,
    )
    const targets = columnsOf(database, options.table)
    async function runForRows(sql: string, rows: Table): Promise<number> {
      let count = 0
      const statement = database.prepare(sql)
      const binders = rows.columns.map((column) =>
        binderOf(column, findColumn(targets, column.name)?.type ?? ''),
      )
      for await (const chunk of workspace.textRows(rows)) {
        for (const row of chunk)
          count += Number(statement.run(...binders.map((bind, index) => bind(row[index] ?? null))).changes)
      }
      return count
    }
    const owned = `${target} AS stored WHERE ${inScope(plan, (name) => `CAST(${quoteName(name)} AS TEXT)`)}`
    await claimScope(plan, { table: options.table.toLowerCase(), owned }, (sql) =>
      database.prepare(sql).all(),
    )
    if (plan.parents !== undefined) checkNoCascade(database, options.table)
    if (plan.clears) {
      checkNoCascade(database, options.table)
      database.exec(`DELETE FROM ${owned}`)
    }
    for (const { key, rows } of [
      plan.parents ?? [],
      plan.deletes ? { key: plan.key, rows: plan.deletes } : [],
    ].flat()) {
      await runForRows(
        `WITH excluded (${nameList(rows.columns)}) AS (VALUES (${placeholders(rows)}))
          DELETE FROM ${owned} AND (${nameList(key)}) = (SELECT ${nameList(key)} FROM excluded)
            AND NOT (SELECT ${isStale(plan, 'delete', comparable)} FROM excluded)`,
        rows,
      )
    }
    const values = `VALUES (${placeholders(plan.rows)})`
    const row =
      plan.parents === undefined
        ? values
        : `WITH excluded (${nameList(plan.rows.columns)}) AS (${values})
            SELECT * FROM excluded WHERE NOT ${hasStaleParent(plan, owned, 'excluded', comparable)}`
    const insert = `INSERT INTO ${target} AS stored (${nameList(plan.rows.columns)}) ${row}`
    const written = await runForRows(
      `${insert} ${conflictClause(plan, isStale(plan, 'upsert', comparable))}`,
      loaded,
    )
    reportStale(workspace, plan, plan.rows.rows - written)
    await execWhenFree(database, 'COMMIT', workspace.signal)
  },

  async tables({ path }, signal) {
    using database = await openSnapshot(path, signal)
    return tableNames(database).map((name) => schemaOf(database, name))
  },
}

/** Times are text in several forms, and SQLite's functions drop their microseconds. */
function comparable(row: string, { name, type }: Column): string {
  const value = `${row === 'loaded' ? 'excluded' : row}.${quoteName(name)}`
  if (familyOf(type) === 'number') return `(${value} + 0)`
  if (familyOf(type) !== 'time') return value
  const seconds = `unixepoch(substr(${value}, 1, 19) || ltrim(substr(${value}, 20), '.0123456789'))`
  return `(${seconds} * 1000000 + CAST(round(('0' || substr(${value}, 20)) * 1000000) AS INTEGER))`
}

function checkNoCascade(database: DatabaseSync, target: string): void {
  const references = database.prepare(`SELECT name, "from" FROM sqlite_schema, pragma_foreign_key_list(name)
    WHERE type = 'table' AND "table" = ?1 COLLATE NOCASE AND name <> ?1 COLLATE NOCASE
      AND on_delete IN ('CASCADE', 'SET NULL', 'SET DEFAULT')`)
  for (const { name, from } of references.all(target) as { name: string; from: string }[]) {
    const found = database
      .prepare(`SELECT 1 FROM ${quoteName(name)} WHERE ${quoteName(from)} IS NOT NULL LIMIT 1`)
      .get()
    if (found !== undefined) throw cascadeRefused(quoteName(target), quoteName(name))
  }
}

function placeholders(table: Table): string {
  return table.columns.map(() => '?').join(', ')
}

async function openSnapshot(path: string, signal: AbortSignal): Promise<DatabaseSync> {
  if (!existsSync(path))
    throw new Fault('file-missing', `There is no file ${path}`, { hint: 'Check the path.' })
  // A read-only connection could not roll back the journal of a writer that crashed.
  using stack = new DisposableStack()
  const database = stack.use(new DatabaseSync(path, { readOnly: !existsSync(`${path}-journal`) }))
  database.exec('BEGIN')
  await execWhenFree(database, 'SELECT count(*) FROM sqlite_schema', signal)
  stack.move()
  return database
}

export async function execWhenFree(database: DatabaseSync, sql: string, signal: AbortSignal): Promise<void> {
  const deadlineMs = Date.now() + 300_000
  for (;;) {
    signal.throwIfAborted()
    try {
      database.exec(sql)
      return
    } catch (error) {
      const isBusy = ((error as { errcode?: number }).errcode ?? 0) % 256 === 5
      if (!isBusy || Date.now() > deadlineMs) throw error
    }
    await setTimeout(25)
  }
}

function tableNames(database: DatabaseSync): string[] {
  const select = database.prepare(`SELECT name FROM sqlite_schema
    WHERE type IN ('table', 'view') AND name NOT GLOB 'sqlite_*' AND name <> '${loadsTable}' ORDER BY name`)
  return select.all().map(({ name }) => String(name))
}

function columnsOf(database: DatabaseSync, table: string): ColumnInfo[] {
  return database.prepare('SELECT * FROM pragma_table_xinfo(?) WHERE hidden <> 1').all(table) as ColumnInfo[]
}

function findColumn(columns: readonly Column[], name: string): Column | undefined {
  return columns.find((column) => column.name.toLowerCase() === name.toLowerCase())
}

function schemaOf(database: DatabaseSync, name: string): TableSchema {
  function primaryKey(table: string): string[] {
    const columns = columnsOf(database, table).filter(({ pk }) => pk > 0)
    return columns.toSorted((a, b) => a.pk - b.pk).map((column) => column.name)
  }
  const parts = database.prepare('SELECT * FROM pragma_foreign_key_list(?)').all(name) as ForeignKeyInfo[]
  return {
    name,
    columns: columnsOf(database, name).map((column) => ({
      name: column.name,
      type: engineType(column.type) ?? 'VARCHAR',
      isNullable: column.notnull === 0 && column.pk === 0,
    })),
    primaryKey: primaryKey(name),
    foreignKeys: [...Map.groupBy(parts, ({ id }) => id).values()].map((group) => ({
      columns: group.map(({ from }) => from),
      table: group[0]?.table ?? '',
      references: group.map(({ to, table }, index) => to ?? primaryKey(table)[index] ?? ''),
    })),
  }
}

const declaredTypes: readonly (readonly [RegExp, string])[] = [
  [/BOOL/i, 'BOOLEAN'],
  [/TIMESTAMPTZ|WITH TIME ZONE/i, instantType],
  [/TIMESTAMP|DATETIME/i, 'TIMESTAMP'],
  [/DATE/i, 'DATE'],
  [/INT/i, 'BIGINT'],
  [/CHAR|TEXT|CLOB/i, 'VARCHAR'],
  [/REAL|FLOA|DOUB/i, 'DOUBLE'],
  [/BLOB/i, 'BLOB'],
]

function engineType(declared: string): string | undefined {
  if (/^(NUMERIC|DECIMAL)/i.test(declared)) {
    const scale = Math.min(30, Number(/,\s*(\d+)/.exec(declared)?.[1] ?? 0))
    return `DECIMAL(${scale > 9 ? 38 : 18},${scale})`
  }
  return declaredTypes.find(([pattern]) => pattern.test(declared))?.[1]
}

/** SQLite does not enforce declared types, so the stored values decide. */
function planOf({ name, type }: Column, stored: readonly TypeFamily[]): ColumnPlan {
  const fallback = engineType(type)
  if (stored.length === 1 && stored[0] === 'bytes') return { name, type: 'BLOB' }
  if (stored.length === 0) return { name, fallback }
  const families = stored.map((family) => (family === 'text' ? familyOf(fallback ?? 'VARCHAR') : family))
  return { name, fallback, families }
}

/** SQLite stores any bytes as text, and the driver would replace the invalid ones. */
function checkUtf8(database: DatabaseSync, table: string, column: string): void {
  const name = quoteName(column)
  const select = `SELECT CAST(${name} AS BLOB) AS bytes FROM ${quoteName(table)}
    WHERE typeof(${name}) = 'text' AND (SELECT * FROM pragma_encoding) = 'UTF-8'`
  for (const row of database.prepare(select).iterate()) {
    const bytes = row['bytes'] as Uint8Array
    if (isUtf8(bytes)) continue
    const example = Buffer.from(bytes).toString().slice(0, 100)
    throw new Fault('value-invalid', `The column ${name} has text that is not UTF-8, such as "${example}"`, {
      hint: 'Convert it in the database, or read a view that casts the column to BLOB.',
    })
  }
}

function cursorFilter(cursor: Cursor | undefined, columns: readonly Column[]): [string, ...SQLInputValue[]] {
  if (cursor === undefined) return ['']
  const name = quoteName(cursor.column.name)
  if (familyOf(cursor.column.type) === 'time') {
    return [`WHERE coalesce(julianday(${name}) >= julianday(?), true)`, cursor.value]
  }
  const isNumeric =
    isInteger(cursor.column.type) && /INT/i.test(findColumn(columns, cursor.column.name)?.type ?? '')
  return isNumeric ? [`WHERE ${name} >= ? OR ${name} IS NULL`, BigInt(cursor.value)] : ['']
}

const isExact = (text: string): boolean =>
  fitsNumber(text) || (/^-?\d+$/.test(text) && BigInt.asIntN(64, BigInt(text)) === BigInt(text))

function binderOf({ name, type }: Column, targetType: string): (text: string | null) => SQLInputValue {
  const keepsText = /^$|CHAR|TEXT|CLOB|BLOB/i.test(targetType)
  const isReal = !keepsText && !/INT/i.test(targetType) && /REAL|FLOA|DOUB/i.test(targetType)

  return (text) => {
    if (text === null) return null
    if (type === 'BOOLEAN') return text === 'true' ? 1n : 0n
    if (type === 'BLOB') return Buffer.from(text.slice(2), 'hex')
    if (type === 'DOUBLE' && !/CHAR|TEXT|CLOB/i.test(targetType) && Number.isFinite(Number(text)))
      return Number(text)
    if (isInteger(type) && type !== 'UBIGINT') {
      if (isReal && BigInt(Number(text)) !== BigInt(text)) throw valueInvalid(targetType, name, text)
      return BigInt(text)
    }
    if (keepsText || !/^[-+]?\d+(\.\d+)?$/.test(text) || (!/^(\+|0\d)/.test(text) && isExact(text)))
      return text
    throw new Fault(
      'value-invalid',
      `The ${targetType} column ${quoteName(name)} cannot store ${text} unchanged`,
      {
        hint: 'Change the column to TEXT, or cast the value in SQL.',
      },
    )
  }
}
