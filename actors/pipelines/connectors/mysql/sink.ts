// Writes a MySQL or MariaDB table in one transaction, and refuses values that the server would adjust.
import { hash } from 'node:crypto'
import { Fault } from 'troupe'
import { familyOf, instantType, isInteger, quoteName, scaleOf, scan } from '../../data/columns.ts'
import { cascadeRefused, loadsTable, matchColumns, planLoad } from '../load-plan.ts'
import { claimScope, inScope, isStale, reportStale } from '../load-rule.ts'
import { firstMisfit, integerCapacity, valueInvalid } from '../value-fit.ts'
import { identifier, instantComment, literal, Session } from './session.ts'
import { untypedComment, untypedNames } from '../untyped-columns.ts'
import type { Column, Table } from '../../data/columns.ts'
import type { Workspace } from '../../data/workspace.ts'
import type { WriteContext } from '../connector.ts'
import type { LoadPlan, SinkOptions } from '../load-plan.ts'
import type { Capacity } from '../value-fit.ts'
import type { MySqlOptions, MySqlTable } from './session.ts'

const statementLength = 1024 * 1024
const list = (names: readonly (Column | string)[]): string =>
  names.map((each) => identifier(typeof each === 'string' ? each : each.name)).join(', ')

export async function writeTable(
  given: MySqlOptions & SinkOptions,
  input: Table,
  { workspace, loadId }: WriteContext,
): Promise<void> {
  using session = await Session.open(given, workspace.signal)
  await session.query(`SET sql_mode = 'STRICT_ALL_TABLES,NO_AUTO_VALUE_ON_ZERO,NO_ENGINE_SUBSTITUTION'`)
  const table = await session.resolve(given.table)
  const { quoted: target, database } = table
  await session.query(`SELECT get_lock('troupe ${hash('sha1', target)}', 86400)`)
  const columns = await session.columns(table)
  const existing = columns.map(({ name }) => name)
  const labelled = columns.filter(({ declared }) => /^(enum|set)\(/.test(declared)).map(({ name }) => name)
  const plan = await planLoad(workspace, ...(await matchColumns(workspace, input, given, existing)))
  const { key, rows, deletes, parents } = plan
  // Changes of tables commit by themselves, so they come first.
  await prepareTarget(workspace, session, table, plan)
  const loads = `${identifier(database)}.${loadsTable}`
  if ((await session.columns({ database, table: loadsTable })).length === 0)
    await session.query(
      `CREATE TABLE IF NOT EXISTS ${loads} (id char(64) PRIMARY KEY, loaded_at datetime DEFAULT CURRENT_TIMESTAMP) ENGINE = InnoDB`,
    )
  async function stage(name: string, staged: Table, by = key): Promise<string> {
    const quoted = `${identifier(database)}.${name}`
    await session.query(
      `CREATE TEMPORARY TABLE ${quoted} (PRIMARY KEY (${list(by)})) SELECT ${list(staged.columns)} FROM ${target} LIMIT 0`,
    )
    await insert(workspace, session, quoted, staged, labelled)
    return `${quoted} AS staged`
  }
  const removed =
    deletes === undefined || deletes.rows === 0 ? undefined : await stage('_troupe_deletes', deletes)
  const staged = key.length === 0 ? undefined : await stage('_troupe_rows', rows)
  const delivered = parents && (await stage('_troupe_parents', parents.rows, parents.key))

  await session.query('START TRANSACTION')
  if (
    (await session.query(`INSERT IGNORE INTO ${loads} (id) VALUES ('${hash('sha256', loadId)}')`))
      .affected === 0
  ) {
    workspace.log('An earlier attempt has already written these rows')
    return
  }
  const scope = inScope(plan, (name) => `${target}.${identifier(name)}`, literal)
  const owned = `${target} WHERE ${scope}`
  await claimScope(plan, { table: table.table, owned, loads }, async (sql) => (await session.query(sql)).rows)
  const comparable = (row: string, { name, type }: Column): string =>
    `${row === 'loaded' ? 'staged' : target}.${identifier(name)}${familyOf(type) === 'number' ? ' + 0' : ''}`
  if (staged === undefined) {
    if (plan.clears) {
      await checkNoCascade(session, table)
      await session.query(`DELETE FROM ${owned}`)
    }
    await insert(workspace, session, target, rows, labelled)
  } else {
    // ON DUPLICATE KEY UPDATE would also overwrite a row that is equal in another unique column.
    const sameIn = (names: readonly string[]): string =>
      names.map((name) => `${target}.${identifier(name)} = staged.${identifier(name)}`).join(' AND ')
    const same = sameIn(key)
    const names = rows.columns.map(({ name }) => identifier(name))
    const isChild = parents === undefined ? 'false' : `${sameIn(parents.key)} AND ${scope}`
    const isOlder = isStale(plan, 'delete', comparable)
    const hasStaleParent = `EXISTS (SELECT 1 FROM ${target} WHERE ${isChild} AND ${isOlder})`
    if (delivered !== undefined)
      await session.query(`DELETE ${target} FROM ${target} JOIN ${delivered} ON ${isChild}
        WHERE NOT ${isOlder} AND NOT EXISTS (SELECT 1 FROM ${staged} WHERE ${same})`)
    if (removed !== undefined)
      await session.query(
        `DELETE ${target} FROM ${target} JOIN ${removed} ON ${same} WHERE ${scope} AND NOT ${isStale(plan, 'delete', comparable)}`,
      )
    if (plan.clears)
      await session.query(`DELETE FROM ${owned} AND NOT EXISTS (SELECT 1 FROM ${staged} WHERE ${same})`)
    const stale = isStale(plan, 'upsert', comparable)
    reportStale(
      workspace,
      plan,
      Number(
        await session.value(`SELECT count(*) FROM ${staged}
        WHERE EXISTS (SELECT 1 FROM ${target} WHERE ${same} AND ${stale}) OR ${hasStaleParent}`),
      ),
    )
    await session.query(
      `UPDATE ${target} JOIN ${staged} ON ${same} SET ${names.map((name) => `${target}.${name} = staged.${name}`).join(', ')} WHERE NOT ${stale}`,
    )
    await session.query(`INSERT INTO ${target} (${names.join(', ')}) SELECT ${names.join(', ')} FROM ${staged}
      WHERE NOT EXISTS (SELECT 1 FROM ${target} WHERE ${same}) AND NOT ${hasStaleParent}`)
  }
  await session.query('COMMIT')
}

/** @param labelled the ENUM and SET columns, in which an unquoted number would be a position */
async function insert(
  workspace: Workspace,
  session: Session,
  target: string,
  table: Table,
  labelled: readonly string[],
): Promise<void> {
  const encoders = table.columns.map(({ name, type }) => (text: string): string => {
    if (labelled.includes(name)) return literal(text)
    if (type === 'BLOB') return `X'${text.slice(2)}'`
    if (type === 'BOOLEAN' || (familyOf(type) === 'number' && /^-?\d+(\.\d+)?$/.test(text))) return text
    const value = type === instantType ? text.replace('T', ' ').replace('Z', '') : text
    return `'${value.replaceAll(/['\\]/g, '\\$&')}'`
  })
  let values = ''
  async function send(): Promise<void> {
    const { warnings } = await session
      .query(`INSERT INTO ${target} (${list(table.columns)}) VALUES ${values.slice(1)}`)
      .catch((error: unknown) => {
        throw /^(22|23|01)/.test(String((error as { sqlState?: string }).sqlState))
          ? refused((error as Error).message)
          : error
      })
    values = ''
    if (warnings > 0) throw refused((await session.query('SHOW WARNINGS')).rows[0]?.[2] ?? '')
  }
  for await (const chunk of workspace.textRows(table)) {
    for (const row of chunk) {
      values += `,(${row.map((text, index) => (text === null ? 'NULL' : encoders[index]?.(text))).join()})`
      if (values.length > statementLength) await send()
    }
  }
  if (values !== '') await send()
}

function refused(reason: string): Fault {
  return new Fault('value-invalid', `MySQL cannot store a row unchanged: ${reason.slice(0, 300)}`, {
    hint: 'Change the type, collation or constraint of the column, or cast the value in SQL.',
  })
}

/** Text compares exactly, so that keys that differ in case or trailing spaces stay different. */
function declare({ type }: Column, keyCount: number, collation: string): string {
  const keyLength = Math.floor(750 / keyCount)
  if (isInteger(type)) return type === 'UBIGINT' ? 'bigint unsigned' : 'bigint'
  if (type.startsWith('DECIMAL')) return `decimal(38,${scaleOf(type)})`
  if (type === instantType) return `datetime(6) COMMENT '${instantComment}'`
  if (type.startsWith('TIMESTAMP')) return 'datetime(6)'
  if (familyOf(type) === 'json') return 'json'
  if (type === 'BLOB') return keyCount > 0 ? `varbinary(${keyLength})` : 'longblob'
  const text = `${keyCount > 0 ? `varchar(${keyLength})` : 'longtext'} CHARACTER SET utf8mb4 COLLATE ${collation}`
  return (
    { BOOLEAN: 'boolean', DOUBLE: 'double', FLOAT: 'double', DATE: 'date', TIME: 'time(6)' }[type] ?? text
  )
}

/** The limits beyond which the server rounds without a warning. */
function capacityOf(declared: string): Capacity | undefined {
  const [, name = '', first = '0', second] = /^(\w+)(?:\((\d+)(?:,(\d+))?)?/.exec(declared) ?? []
  const bits = { tinyint: 8, smallint: 16, mediumint: 24, int: 32, bigint: 64 }[name]
  if (bits !== undefined) return integerCapacity(bits, !declared.includes('unsigned'))
  if (name === 'year') return { kind: 'integer', min: 1901n, max: 2155n }
  if (second !== undefined) return { kind: 'decimal', scale: Number(second) }
  if (name === 'float' || name === 'double')
    return { kind: 'float', type: name === 'float' ? 'FLOAT' : 'DOUBLE' }
  if (name === 'date') return { kind: 'time', digits: 'date' }
  // The catalog shows a character of four bytes as a question mark, so such labels are left to the server.
  if ((name === 'enum' || name === 'set') && !declared.includes('?')) {
    // The server takes a number that is no label for the position of one.
    const labels = Array.from(declared.matchAll(/'((?:[^']|'')*)'/g), ([, label = '']) =>
      label.replaceAll(/'(')|\\(\\)/g, '$1$2'),
    )
    return { kind: 'labels', labels, isSet: name === 'set' }
  }
  if (!/^(datetime|timestamp|time)$/.test(name)) return undefined
  return { kind: 'time', digits: Number(first), isTimeOfDay: name === 'time' }
}

async function prepareTarget(
  workspace: Workspace,
  session: Session,
  table: MySqlTable,
  { rows, key }: LoadPlan,
): Promise<void> {
  const { quoted: target } = table
  const existing = await session.columns(table)
  const collation = /MariaDB/.test((await session.value('SELECT version()')) ?? '')
    ? 'utf8mb4_nopad_bin'
    : 'utf8mb4_0900_bin'
  const engine =
    await session.value(`SELECT engine FROM information_schema.tables JOIN information_schema.engines USING (engine)
    WHERE table_schema = ${literal(table.database)} AND table_name = ${literal(table.table)} AND transactions <> 'YES'`)
  if (engine !== undefined) {
    throw new Fault('option-invalid', `Cannot write ${target}: its engine ${engine} has no transactions`, {
      hint: 'Use ALTER TABLE … ENGINE = InnoDB.',
    })
  }
  const added = []
  const widened = []
  const untyped = await untypedNames(
    workspace,
    rows,
    rows.columns.filter(({ name }) => !key.includes(name)),
  )
  const marked =
    await session.query(`SELECT column_name FROM information_schema.columns WHERE column_comment = ${literal(untypedComment)}
    AND table_schema = ${literal(table.database)} AND table_name = ${literal(table.table)}`)
  for (const column of rows.columns) {
    const found = existing.find(({ name }) => name === column.name)
    const getsType =
      column.type !== 'VARCHAR' &&
      marked.rows.flat().includes(column.name) &&
      (await session.value(
        `SELECT 1 FROM ${target} WHERE ${identifier(column.name)} IS NOT NULL LIMIT 1`,
      )) === undefined
    const type =
      (getsType ? undefined : found?.declared) ??
      declare(column, key.includes(column.name) ? key.length : 0, collation)
    const mark = untyped.includes(column.name) ? ` COMMENT '${untypedComment}'` : ''
    if (found === undefined) added.push(`${identifier(column.name)} ${type}${mark}`)
    if (getsType) widened.push(`MODIFY ${identifier(column.name)} ${type}`)
    // MariaDB would store the current time.
    const nulls = `SELECT 1 FROM ${scan(rows)} WHERE ${quoteName(column.name)} IS NULL LIMIT 1`
    if (
      found?.isNullable === false &&
      type.startsWith('timestamp') &&
      (await workspace.value(nulls)) !== null
    )
      throw valueInvalid(`${type} NOT NULL`, column.name, 'null')
    const misfit = await firstMisfit(workspace, rows, column, capacityOf(type))
    if (misfit === null) continue
    // Only the number types that a first batch gets are widened, for more decimal places.
    const isWidenable = found?.isNullable === true && /^(bigint(\(20\))?|decimal\(38,\d+\))$/.test(type)
    if (!isWidenable || scaleOf(column.type) <= scaleOf(type.toUpperCase()))
      throw valueInvalid(type, column.name, misfit)
    const wider = declare(column, 0, collation)
    widened.push(`MODIFY ${identifier(column.name)} ${wider}`)
    workspace.warn(`The column ${quoteName(column.name)} was widened from ${type} to ${wider}`)
  }
  const changes = [...widened, ...added.map((column) => `ADD COLUMN ${column}`)]
  if (key.length > 0) added.push(`PRIMARY KEY (${list(key)})`)
  if (existing.length === 0)
    await session.query(`CREATE TABLE ${target} (${added.join(', ')}) ENGINE = InnoDB`)
  else if (changes.length > 0) await session.query(`ALTER TABLE ${target} ${changes.join(', ')}`)
}

async function checkNoCascade(session: Session, { database, table, quoted }: MySqlTable): Promise<void> {
  const { rows } = await session.query(`SELECT k.table_schema, k.table_name, k.column_name
    FROM information_schema.key_column_usage k JOIN information_schema.referential_constraints r USING (constraint_schema, constraint_name)
    WHERE k.referenced_table_schema = ${literal(database)} AND k.referenced_table_name = ${literal(table)}
      AND r.delete_rule NOT IN ('RESTRICT', 'NO ACTION')`)
  for (const [schema, name, column] of rows as [string, string, string][]) {
    const child = `${identifier(schema)}.${identifier(name)}`
    if (child === quoted) continue
    const found = await session.value(
      `SELECT 1 FROM ${child} WHERE ${identifier(column)} IS NOT NULL LIMIT 1 LOCK IN SHARE MODE`,
    )
    if (found !== undefined) throw cascadeRefused(quoted, child)
  }
}
