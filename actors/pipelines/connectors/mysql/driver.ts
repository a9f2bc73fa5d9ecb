// Reads MySQL and MariaDB tables with their declared types.
import { familyOf, instantType, uniqueNames } from '../../data/columns.ts'
import { loadsTable } from '../load-plan.ts'
import { typeRows } from '../postgres/values.ts'
import { project } from '../projection.ts'
import { identifier, instantComment, literal, Session } from './session.ts'
import { writeTable } from './sink.ts'
import type { Driver, TableSchema } from '../connector.ts'
import type { SinkOptions } from '../load-plan.ts'
import type { Field, MySqlColumn, MySqlOptions } from './session.ts'

const [floatCode, bitCode, decimalCode] = [4, 16, 246]
const unsignedFlag = 32
const binaryCharacterSet = 63
/** By the protocol's type code. */
const types: Readonly<Record<number, string>> = {
  1: 'SMALLINT',
  2: 'INTEGER',
  3: 'BIGINT',
  [floatCode]: 'FLOAT',
  5: 'DOUBLE',
  6: 'VARCHAR',
  7: instantType,
  8: 'BIGINT',
  9: 'INTEGER',
  10: 'DATE',
  11: 'TIME',
  12: 'TIMESTAMP',
  13: 'SMALLINT',
  [bitCode]: 'UBIGINT',
  245: 'JSON',
}

function typeOf(field: Field, column: MySqlColumn | undefined): string {
  const { columnType: code, decimals } = field
  const isUnsigned = (field.flags & unsignedFlag) !== 0
  if (code === decimalCode) {
    // The length counts the sign and the point.
    const precision = field.columnLength - Number(decimals > 0) - Number(!isUnsigned)
    return decimals <= 38
      ? `DECIMAL(${Math.min(38, Math.max(precision, decimals, 1))},${decimals})`
      : 'VARCHAR'
  }
  if (code === 8 && isUnsigned) return 'UBIGINT'
  if (code === 12 && column?.comment.split('; Troupe: ')[0] === instantComment) return instantType
  if (field.extendedFormat === 'json') return 'JSON'
  return types[code] ?? (field.characterSet === binaryCharacterSet ? 'BLOB' : 'VARCHAR')
}

async function describe(session: Session, source: string, columns: readonly MySqlColumn[]) {
  const fieldsOf = (list: string): Promise<Field[]> =>
    session.stream(`SELECT ${list} FROM ${source} LIMIT 0`, () => undefined)
  const fields = await fieldsOf('*')
  const invisible = columns.filter(({ name }) => !fields.some((field) => field.name === name))
  if (invisible.length > 0)
    fields.push(...(await fieldsOf(invisible.map(({ name }) => identifier(name)).join(', '))))
  const names = uniqueNames(fields.map(({ name }) => name))
  return fields.map((field, index) => {
    const column = columns.find(({ name }) => name === field.name)
    // The server would print a FLOAT with six digits, and a BIT as bytes.
    const conversion = { [floatCode]: ' + 0e0', [bitCode]: ' + 0' }[field.columnType] ?? ''
    const select = `${identifier(field.name)}${conversion}`
    return {
      name: names[index] ?? field.name,
      type: typeOf(field, column),
      isKey: column?.isKey === true,
      select,
    }
  })
}

export const mysql: Driver<MySqlOptions & SinkOptions & { readonly query?: string }> = {
  async read(options, context) {
    const { workspace, cursor, limit } = context
    using session = await Session.open(options, workspace.signal)
    await session.query('SET TRANSACTION ISOLATION LEVEL REPEATABLE READ')
    await session.query('START TRANSACTION READ ONLY')
    const table = options.query === undefined ? await session.resolve(options.table) : undefined
    const source = table?.quoted ?? `(${options.query?.replace(/;\s*$/, '')}\n) AS source`
    const all = await describe(session, source, table === undefined ? [] : await session.columns(table))
    const { columns: plans, typing, isProjected } = project(all, context)
    // Text may sort differently in MySQL, so only numbers and times are filtered there.
    const plan = plans.find(({ name, type }) => name === cursor?.column.name && type === cursor.column.type)
    const bound = cursor?.value.replace('T', ' ').replace('Z', '') ?? ''
    const value = { number: bound, time: `'${bound}'` }[familyOf(plan?.type ?? '') as string]
    const filter =
      plan !== undefined && value !== undefined && /^-?\d[\d .:-]*$/.test(bound)
        ? `WHERE ${plan.select} >= ${value} OR ${plan.select} IS NULL`
        : ''
    const spool = workspace.spool()
    const isBytes = plans.map(({ type }) => type === 'BLOB')
    await session.stream(
      `SELECT ${plans.map(({ select }) => select).join(', ')} FROM ${source} ${filter} ${limit === undefined ? '' : `LIMIT ${limit}`}`,
      (row) =>
        spool.add(
          row.map((cell, index) => cell && (isBytes[index] ? `\\x${cell.toString('hex')}` : cell.toString())),
        ),
    )
    return { table: await typeRows(workspace, spool.relation(plans.length), plans, typing), isProjected }
  },

  write: writeTable,

  async tables(options, signal) {
    using session = await Session.open(options, signal)
    const { rows } = await session.query(`SELECT table_schema, table_name FROM information_schema.tables
      WHERE table_schema = database() AND table_name <> '${loadsTable}' ORDER BY table_name`)
    const tables: TableSchema[] = []
    for (const [database, table] of rows as [string, string][]) {
      const columns = await session.columns({ database, table })
      const plans = await describe(session, identifier(table), columns)
      const uses =
        await session.query(`SELECT constraint_name, column_name, referenced_table_name, referenced_column_name
        FROM information_schema.key_column_usage WHERE table_schema = database() AND table_name = ${literal(table)} ORDER BY ordinal_position`)
      const keys = Map.groupBy(
        uses.rows as [string, string, string | null, string][],
        ([constraint]) => constraint,
      )
      tables.push({
        name: table,
        columns: plans.map(({ name, type }) => ({
          name,
          type,
          isNullable: columns.find((each) => each.name === name)?.isNullable ?? true,
        })),
        primaryKey: keys.get('PRIMARY')?.map(([, name]) => name) ?? [],
        foreignKeys: [...keys.values()].flatMap((parts) => {
          const other = parts[0]?.[2] ?? undefined
          return other === undefined
            ? []
            : {
                columns: parts.map((part) => part[1]),
                table: other,
                references: parts.map((part) => part[3]),
              }
        }),
      })
    }
    return tables
  },
}
