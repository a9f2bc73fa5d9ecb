// Prepares the table of a MySQL sink: creates it, adds and changes columns, and refuses values that do not fit.
import { Fault } from 'troupe'
import { familyOf, instantType, isInteger, quoteName, scaleOf, scan } from '../../data/columns.ts'
import { prepareColumns } from '../prepare-columns.ts'
import { firstMisfit, integerCapacity, valueInvalid } from '../value-fit.ts'
import { insert, list } from './insert.ts'
import { identifier, instantComment, literal } from './session.ts'
import type { Column, Table } from '../../data/columns.ts'
import type { Workspace } from '../../data/workspace.ts'
import type { LoadPlan } from '../load-plan.ts'
import type { Capacity } from '../value-fit.ts'
import type { MySqlTable, Session } from './session.ts'

/** Text compares exactly, so that keys that differ in case or trailing spaces stay different. */
function declare({ type }: Column, keyCount: number, collation: string): string {
  const keyLength = Math.floor(750 / keyCount)
  if (isInteger(type)) return type === 'UBIGINT' ? 'bigint unsigned' : 'bigint'
  if (type.startsWith('DECIMAL')) return `decimal(38,${scaleOf(type)})`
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

/** The comment of a column of instants starts with this if it also has a mark. */
const instantPrefix = `${instantComment}; `

const commentClause = (text: string): string => `COMMENT '${text.replaceAll(/['\\]/g, '\\$&')}'`
const printed = (name: string): string => `CAST(${identifier(name)} AS CHAR)`

/** Returns the rows to write. */
export async function prepareTarget(
  workspace: Workspace,
  session: Session,
  table: MySqlTable,
  plan: LoadPlan,
): Promise<Table> {
  const { quoted: target } = table
  const isMariaDb = /MariaDB/.test((await session.value('SELECT version()')) ?? '')
  const collation = isMariaDb ? 'utf8mb4_nopad_bin' : 'utf8mb4_0900_bin'
  const engine =
    await session.value(`SELECT engine FROM information_schema.tables JOIN information_schema.engines USING (engine)
    WHERE table_schema = ${literal(table.database)} AND table_name = ${literal(table.table)} AND transactions <> 'YES'`)
  if (engine !== undefined) {
    throw new Fault('option-invalid', `Cannot write ${target}: its engine ${engine} has no transactions`, {
      hint: 'Use ALTER TABLE … ENGINE = InnoDB.',
    })
  }
  const filled = (name: string): string => `FROM ${target} WHERE ${identifier(name)} IS NOT NULL`
  return prepareColumns(workspace, plan, {
    existing: (await session.columns(table)).map(({ name, declared, comment }) => ({
      name,
      type: declared,
      comment: comment.replace(instantPrefix, ''),
    })),
    normalizesJson: !isMariaDb,
    // In MariaDB, json is text with a check.
    typeOf: (column) =>
      isMariaDb && familyOf(column.type) === 'json'
        ? 'longtext'
        : declare(column, 0, collation).replace(/ CHARACTER.*/, ''),
    hasValue: async (name) => (await session.value(`SELECT 1 ${filled(name)} LIMIT 1`)) !== undefined,
    async printedValues(name) {
      const spool = workspace.spool()
      await session.stream(`SELECT ${printed(name)} ${filled(name)}`, ([text]) => spool.add([String(text)]))
      return `(SELECT DISTINCT c0 FROM ${spool.relation(1)})`
    },
    async retype(column) {
      const name = identifier(column.name)
      await session.query(`UPDATE ${target} SET ${name} = NULL WHERE ${name} IS NOT NULL`)
      await session.query(
        `ALTER TABLE ${target} MODIFY ${name} ${declare(column, 0, collation)} ${firstComment(column)}`,
      )
    },
    convert: (column, { replacements }, mark) =>
      convertColumn(
        workspace,
        session,
        table,
        { name: column.name, type: declare(column, 0, collation), mark },
        replacements,
      ),
    prepare: (rows) => createColumns(workspace, session, table, { ...plan, rows }, collation),
    mark: (comments) => setMarks(session, table, comments),
  })
}

function firstComment({ type }: Column): string {
  return type === instantType ? commentClause(instantComment) : ''
}

/** A comment can be changed only by repeating the column's whole definition. */
async function setMarks(
  session: Session,
  table: MySqlTable,
  marks: ReadonlyMap<string, string>,
): Promise<void> {
  const created = (await session.query(`SHOW CREATE TABLE ${table.quoted}`)).rows[0]?.[1] ?? ''
  const changes = (await session.columns(table)).flatMap(({ name, comment }) => {
    const mark = marks.get(name)
    if (mark === undefined || mark === '') return []
    const definition = created.split(`\n  ${identifier(name)} `)[1]?.split(/,?\n/)[0] ?? ''
    const [start, ...check] = definition.replace(/ COMMENT '[^']*'/, '').split(/(?= CHECK \()/)
    const clause = commentClause(comment.startsWith(instantComment) ? instantPrefix + mark : mark)
    return `MODIFY ${identifier(name)} ${start} ${clause}${check.join('')}`
  })
  if (changes.length > 0) await session.query(`ALTER TABLE ${table.quoted} ${changes.join(', ')}`)
}

/** Fills a second column, which one statement then puts in the place of the first. A crash before that changes no value. */
async function convertColumn(
  workspace: Workspace,
  session: Session,
  table: MySqlTable,
  { name, type, mark }: { name: string; type: string; mark: string },
  replacements: Table,
): Promise<void> {
  const [target, column] = [table.quoted, identifier(name)]
  const index = await session.value(`SELECT index_name FROM information_schema.statistics
    WHERE table_schema = ${literal(table.database)} AND table_name = ${literal(table.table)} AND column_name = ${literal(name)}`)
  if (index !== undefined)
    throw new Fault(
      'value-invalid',
      `The column ${quoteName(name)} needs another type, but is part of the index "${index}"`,
      {
        hint: 'Drop the index, run the pipeline again, and then create the index anew.',
      },
    )
  const texts = `${identifier(table.database)}._troupe_texts`
  await session.query(
    `CREATE TEMPORARY TABLE ${texts} (_troupe_hash binary(32) PRIMARY KEY, _troupe_text longtext CHARACTER SET utf8mb4)`,
  )
  const hashed = await workspace.table(
    `SELECT unhex(sha256(printed)) AS _troupe_hash, converted AS _troupe_text FROM ${scan(replacements)}`,
  )
  await insert(workspace, session, texts, hashed, [])
  const hasLeftover = (await session.columns(table)).some((each) => each.name === '_troupe_typed')
  for (const statement of [
    `LOCK TABLES ${target} WRITE`,
    ...(hasLeftover ? [`ALTER TABLE ${target} DROP _troupe_typed`] : []),
    `ALTER TABLE ${target} ADD _troupe_typed ${type} AFTER ${column}`,
    `UPDATE ${target} SET _troupe_typed = coalesce(
      (SELECT _troupe_text COLLATE utf8mb4_bin FROM ${texts} WHERE _troupe_hash = unhex(sha2(${printed(name)}, 256))), ${printed(name)})`,
    // Without FORCE, MariaDB would keep the dropped column in each row.
    `ALTER TABLE ${target} DROP ${column}, CHANGE _troupe_typed ${column} ${type} ${commentClause(mark)}, FORCE`,
    'UNLOCK TABLES',
    `DROP TEMPORARY TABLE ${texts}`,
  ])
    await session.query(statement)
}

async function createColumns(
  workspace: Workspace,
  session: Session,
  table: MySqlTable,
  { rows, key }: LoadPlan,
  collation: string,
): Promise<void> {
  const { quoted: target } = table
  const existing = await session.columns(table)
  const added = []
  const widened = []
  for (const column of rows.columns) {
    const found = existing.find(({ name }) => name === column.name)
    const type = found?.declared ?? declare(column, key.includes(column.name) ? key.length : 0, collation)
    if (found === undefined) added.push(`${identifier(column.name)} ${type} ${firstComment(column)}`)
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
    // Only the number types that a first batch gets are widened, for more digits.
    const isWidenable = found?.isNullable === true && /^(bigint(\(20\))?|decimal\(38,\d+\))$/.test(type)
    const exceedsBigint =
      column.inferred !== undefined && column.type.startsWith('DECIMAL') && type.startsWith('bigint')
    if (!isWidenable || !(exceedsBigint || scaleOf(column.type) > scaleOf(type.toUpperCase())))
      throw valueInvalid(type, column.name, misfit)
    const wider = declare(column, 0, collation)
    widened.push(`MODIFY ${identifier(column.name)} ${wider} ${commentClause(found.comment)}`)
    workspace.warn(`The column ${quoteName(column.name)} was widened from ${type} to ${wider}`)
  }
  const changes = [...widened, ...added.map((column) => `ADD COLUMN ${column}`)]
  if (key.length > 0) added.push(`PRIMARY KEY (${list(key)})`)
  if (existing.length === 0)
    await session.query(`CREATE TABLE ${target} (${added.join(', ')}) ENGINE = InnoDB`)
  else if (changes.length > 0) await session.query(`ALTER TABLE ${target} ${changes.join(', ')}`)
}
