// Reads and writes ClickHouse tables over HTTP, as tab-separated text so that numbers stay exact.
import { randomUUID } from 'node:crypto'
import { Fault } from 'troupe'
import {
  changeColumn,
  hasChanges,
  instantType,
  isInteger,
  quoteName,
  scaleOf,
  scan,
  withDeclarations,
} from '../../data/columns.ts'
import { typeColumns } from '../../data/typing.ts'
import { matchColumns, planLoad } from '../load-plan.ts'
import { inScope, reportStale, withoutStale } from '../load-rule.ts'
import { project } from '../projection.ts'
import { firstMisfit, integerCapacity, scaleNeeded, valueInvalid } from '../value-fit.ts'
import { planChildren } from './children.ts'
import { convertColumn } from './conversion.ts'
import { insert } from './insert.ts'
import { identifier, literal, Session } from './session.ts'
import { prepareColumns } from '../prepare-columns.ts'
import type { Column, Table } from '../../data/columns.ts'
import type { Workspace } from '../../data/workspace.ts'
import type { Driver, ReadContext, ReadResult } from '../connector.ts'
import type { LoadPlan } from '../load-plan.ts'
import type { ClickHouseOptions } from './session.ts'
import type { Capacity } from '../value-fit.ts'

export const clickhouse: Driver<ClickHouseOptions> = {
  async read(options, context) {
    await using session = await Session.open(options, context.workspace.signal)
    const source =
      options.query === undefined
        ? await latestRows(session, options.table)
        : `(${options.query.replace(/;\s*$/, '')}\n)`
    return await readRows(session, source, context)
  },

  async write(given, input, context) {
    const { workspace } = context
    await using session = await Session.open(given, workspace.signal)
    const target = await session.resolve(given.table)
    const existing = (await session.exists(target)) ? await session.describe(target) : []
    const [table, options] = await matchColumns(
      workspace,
      input,
      given,
      existing.map(({ name }) => name),
    )
    const plan = await planLoad(workspace, table, options)
    const { clears, key, version, deletes, rows: upserts } = plan
    // ReplacingMergeTree keeps the last row of each key, so a delete is stored as a row.
    let rows =
      deletes !== undefined && hasChanges(table)
        ? withDeclarations(
            await workspace.table(`SELECT *, 'upsert' AS ${changeColumn} FROM ${scan(upserts)}
              UNION ALL BY NAME SELECT *, 'delete' AS ${changeColumn} FROM ${scan(deletes)}`),
            table.columns,
          )
        : upserts
    const isModern = await session.isModern()
    rows = await prepareTarget(session, target, { ...plan, rows }, workspace, isModern)
    if (version !== undefined && rows.rows > 0 && plan.parents === undefined) {
      const versions = `(SELECT ${[...key, version.name].map(identifier).join(', ')} FROM ${target} FINAL)`
      const { table: stored } = await readRows(session, versions, { workspace, typing: {} })
      const loaded = rows
      rows = await withoutStale(workspace, plan, { stored, loaded }, 'loaded')
      reportStale(workspace, plan, loaded.rows - rows.rows)
    }
    const owned = `ifNull(${inScope(plan, (name) => `toString(${identifier(name)})`, literal)}, 0)`
    if (plan.parents !== undefined && !clears) {
      const id = `hex(sipHash128(concat(${key.map((name) => `hex(toString(${identifier(name)})), ','`).join(', ')})))`
      const names = (version ? [...key, version.name] : key).map(identifier).join(', ')
      const source = `(SELECT ${names}, ${id} AS _troupe_id FROM ${target} FINAL WHERE ${owned})`
      const { table: stored } = await readRows(session, source, { workspace, typing: {} })
      const { current, removed } = await planChildren(workspace, { ...plan, rows }, plan.parents, stored)
      // A repeated attempt finds the rows that are still to be deleted.
      await insert(session, target, current, context, isModern)
      for await (const ids of workspace.textRows(removed))
        await session.delete(target, `${id} IN (${ids.map(([each]) => literal(each ?? '')).join(', ')})`)
      return
    }
    if (clears && Object.keys(plan.scope ?? {}).length > 0) {
      // Exchanging the table would lose what the loads of other scopes write meanwhile.
      await session.delete(target, owned)
      await insert(session, target, rows, { ...context, loadId: randomUUID() }, isModern)
      return
    }
    if (!clears) {
      await insert(session, target, rows, context, isModern)
      return
    }
    const staging = `_troupe_${randomUUID().replaceAll('-', '')}`
    await session.run(`CREATE TABLE ${staging} AS ${target}`)
    try {
      await insert(session, staging, rows, context, isModern)
      await session.run(
        isModern
          ? `EXCHANGE TABLES ${target} AND ${staging}`
          : `RENAME TABLE ${target} TO ${staging}_old, ${staging} TO ${target}`,
      )
    } finally {
      for (const name of [staging, `${staging}_old`])
        await session.client.command({ query: `DROP TABLE IF EXISTS ${name}` })
    }
  },

  async tables(options, signal) {
    await using session = await Session.open(options, signal)
    const rows = await Array.fromAsync(
      session.select(
        'SELECT table, name, type, is_in_primary_key FROM system.columns WHERE database = currentDatabase()',
      ),
    )
    return [...Map.groupBy(rows as [string, string, string, string][], ([table]) => table)].map(
      ([table, columns]) => ({
        name: table,
        columns: columns.map(([, name, type]) => ({
          name,
          type: engineType(type),
          isNullable: type.includes('Nullable'),
        })),
        primaryKey: columns.filter((column) => column[3] === '1').map(([, name]) => name),
        foreignKeys: [],
      }),
    )
  },
}

export async function readRows(
  session: Session,
  source: string,
  context: Omit<ReadContext, 'taskId' | 'store'>,
): Promise<ReadResult> {
  const { workspace, cursor, limit } = context
  const all = (await session.describe(source)).map(({ name, type }) => ({
    name,
    type: engineType(type),
  }))
  const { columns, typing, isProjected } = project(all, context)
  const list = columns.map(({ name, type }) =>
    type === instantType ? `toString(${identifier(name)}, 'UTC')` : identifier(name),
  )
  const cursorType = columns.find(({ name }) => name === cursor?.column.name)?.type ?? ''
  let filter = ''
  if (cursor?.column.type === cursorType && (isInteger(cursorType) || cursorType === instantType)) {
    const bound = isInteger(cursorType)
      ? cursor.value
      : `toDateTime(${Math.floor(Date.parse(cursor.value) / 1000)})`
    filter = `WHERE ${identifier(cursor.column.name)} >= ${bound} OR isNull(${identifier(cursor.column.name)})`
  }
  const spool = workspace.spool()
  const select = `SELECT ${list.join(', ')} FROM ${source} ${filter} ${limit === undefined ? '' : `LIMIT ${limit}`}`
  for await (const row of session.select(select)) spool.add(row)
  return {
    table: await typeColumns(workspace, spool.relation(columns.length), columns, typing),
    isProjected,
  }
}

async function isReplacing(session: Session, target: string): Promise<boolean> {
  return /ENGINE = \w*ReplacingMergeTree/.test(await session.value(`SHOW CREATE TABLE ${target}`))
}

async function latestRows(session: Session, table: string): Promise<string> {
  const name = await session.resolve(table)
  return (await isReplacing(session, name)) ? `(SELECT * FROM ${name} FINAL)` : name
}

function engineType(declared: string): string {
  const type = declared.replace(/^(LowCardinality\()?(Nullable\()?/, '')
  const [, precision, scale] = /^Decimal\((\d+), ?(\d+)/.exec(type) ?? []
  if (Number(precision) <= 38) return `DECIMAL(${precision},${scale})`
  if (type.startsWith('UInt64')) return 'UBIGINT'
  if (/^U?Int(8|16|32|64)\b/.test(type)) return 'BIGINT'
  if (type.startsWith('Float')) return 'DOUBLE'
  if (type.startsWith('Bool')) return 'BOOLEAN'
  if (type.startsWith('DateTime')) return instantType
  return type.startsWith('Date') ? 'DATE' : 'VARCHAR'
}

/** Older servers have no booleans, fractions of a second or dates before 1970, and get these as text. */
export function clickHouseType({ type, postgresType }: Column, isModern: boolean): string {
  if (type.endsWith(']')) return 'String'
  if (isInteger(type)) return type === 'UBIGINT' ? 'UInt64' : 'Int64'
  // The scale of such a column is that of its first values.
  if (postgresType === 'numeric' && type.startsWith('DECIMAL'))
    return `Decimal(38, ${Math.max(scaleOf(type), 9)})`
  if (type.startsWith('DECIMAL')) return `Decimal(38, ${scaleOf(type)})`
  if (type === 'DOUBLE' || type === 'FLOAT') return 'Float64'
  if (!isModern) return 'String'
  if (type.startsWith('TIMESTAMP')) return `DateTime64(6, 'UTC')`
  return { BOOLEAN: 'Bool', DATE: 'Date32' }[type] ?? 'String'
}

/** The columns with a value that a new table would change. */
export async function unfitColumns(workspace: Workspace, session: Session, table: Table): Promise<string[]> {
  const isModern = await session.isModern()
  const names = []
  for (const column of table.columns) {
    const capacity = capacityOf(clickHouseType(column, isModern))
    if ((await firstMisfit(workspace, table, column, capacity)) !== null) names.push(column.name)
  }
  return names
}

async function prepareTarget(
  session: Session,
  target: string,
  plan: LoadPlan,
  workspace: Workspace,
  isModern: boolean,
): Promise<Table> {
  const described = (await session.exists(target))
    ? await Array.fromAsync(session.select(`DESCRIBE TABLE ${target}`))
    : []
  const filled = (name: string): string => `FROM ${target} WHERE ${identifier(name)} IS NOT NULL`
  const typeOf = (column: Column): string => clickHouseType(column, isModern)
  return prepareColumns(workspace, plan, {
    existing: described.map(([name, type, , , comment]) => ({
      name: name ?? '',
      type: type ?? '',
      comment: comment ?? '',
    })),
    typeOf,
    hasValue: async (name) => (await session.value(`SELECT 1 ${filled(name)} LIMIT 1`)) === '1',
    async printedValues(name) {
      const spool = workspace.spool()
      for await (const row of session.select(`SELECT DISTINCT ${identifier(name)} ${filled(name)}`))
        spool.add(row)
      return spool.relation(1)
    },
    retype: ({ name }) => session.run(`ALTER TABLE ${target} DROP COLUMN ${identifier(name)}`),
    convert: (column, { replacements }, mark) =>
      convertColumn(
        session,
        target,
        { name: column.name, type: typeOf(column), mark },
        replacements,
        workspace,
      ),
    prepare: (rows) => createColumns(workspace, session, target, { ...plan, rows }, isModern),
    mark(comments) {
      const list = Array.from(
        comments,
        ([name, text]) => `COMMENT COLUMN ${identifier(name)} ${literal(text)}`,
      )
      return session.run(`ALTER TABLE ${target} ${list.join(', ')}`)
    },
  })
}

async function createColumns(
  workspace: Workspace,
  session: Session,
  target: string,
  { rows: table, key }: Pick<LoadPlan, 'rows' | 'key'>,
  isModern: boolean,
): Promise<void> {
  const { columns } = table
  function declare(column: Column): string {
    const { name } = column
    const mapped = clickHouseType(column, isModern)
    return `${identifier(name)} ${key.includes(name) ? mapped : `Nullable(${mapped})`}`
  }
  const engine =
    key.length > 0
      ? `ReplacingMergeTree ORDER BY (${key.map(identifier).join(', ')})`
      : 'MergeTree ORDER BY tuple()'
  const settings = isModern ? 'SETTINGS non_replicated_deduplication_window = 1000' : ''
  await session.run(
    `CREATE TABLE IF NOT EXISTS ${target} (${columns.map(declare).join(', ')}) ENGINE = ${engine} ${settings}`,
  )
  if (key.length > 0 && !(await isReplacing(session, target))) {
    throw new Fault('key-invalid', `Cannot upsert into ${target}: it is not a ReplacingMergeTree`, {
      hint: 'Use another mode, or let the pipeline create the table.',
    })
  }
  const existing = await session.describe(target)
  async function canWiden(wider: string, column: Column): Promise<boolean> {
    if ((await firstMisfit(workspace, table, column, capacityOf(wider))) !== null) return false
    const name = identifier(column.name)
    const bound = `1e${37 - scaleOf(engineType(wider))}`
    return (
      (await session.value(`SELECT count() FROM ${target} WHERE abs(toFloat64(${name})) >= ${bound}`)) === '0'
    )
  }
  for (const column of columns) {
    const found = existing.find(({ name }) => name === column.name)
    const type = found?.type ?? clickHouseType(column, isModern)
    const misfit = await firstMisfit(workspace, table, column, capacityOf(type))
    if (misfit !== null) {
      const wider =
        found === undefined ||
        key.includes(column.name) ||
        (scaleOf(column.type) === 0 && column.inferred === undefined)
          ? undefined
          : widened(type, await scaleNeeded(workspace, table, column))
      if (wider === undefined || !(await canWiden(wider, column)))
        throw valueInvalid(type, column.name, misfit)
      await session.run(`ALTER TABLE ${target} MODIFY COLUMN ${identifier(column.name)} Nullable(${wider})`)
      workspace.warn(`The column ${quoteName(column.name)} was widened from ${type} to ${wider}`)
    }
    if (found === undefined)
      await session.run(
        `ALTER TABLE ${target} ADD COLUMN ${isModern ? 'IF NOT EXISTS' : ''} ${declare(column)}`,
      )
    else if (!type.includes('Nullable')) {
      // ClickHouse would store a zero or empty text. A delete has only its key.
      const isRow = hasChanges(table) ? `${changeColumn} IS DISTINCT FROM 'delete'` : 'true'
      const nulls = `SELECT 1 FROM ${scan(table)} WHERE ${quoteName(column.name)} IS NULL AND ${isRow} LIMIT 1`
      if ((await workspace.value(nulls)) !== null) throw valueInvalid(type, column.name, 'null')
    }
  }
}

/** Only the number types that a first batch gets are widened, for more digits. */
function widened(type: string, scale: number): string | undefined {
  const isWidenable = /^Nullable\((Int64|Decimal\(38, ?\d+\))\)$/.test(type)
  const isWider = type.includes('Int64') || scale > scaleOf(engineType(type))
  return isWidenable && scale <= 38 && isWider ? `Decimal(38, ${scale})` : undefined
}

const until = (day: string): string => `${day} 23:59:59.999999`

/** ClickHouse wraps, clamps or cuts what lies outside these limits. */
function capacityOf(declared: string): Capacity | undefined {
  const type = declared.replace(/^(LowCardinality\()?(Nullable\()?/, '')
  const [, name = '', first, second] = /^(\w+)(?:\((\d+)(?:, ?(\d+))?)?/.exec(type) ?? []
  const [, sign, bits] = /^(U?)Int(8|16|32|64)$/.exec(name) ?? []
  if (bits !== undefined) return integerCapacity(Number(bits), sign === '')
  const capacities: Record<string, Capacity> = {
    Decimal: { kind: 'decimal', scale: Number(second), wholeDigits: Number(first) - Number(second) },
    Float32: { kind: 'float', type: 'FLOAT' },
    Float64: { kind: 'float', type: 'DOUBLE' },
    Date: { kind: 'time', digits: 'date', range: ['1970-01-01', until('2105-12-31')] },
    Date32: { kind: 'time', digits: 'date', range: ['1900-01-01', until('2299-12-31')] },
    DateTime: { kind: 'time', digits: 0, range: ['1970-01-01', until('2105-12-31')] },
    DateTime64: {
      kind: 'time',
      digits: Number(first),
      range: ['1900-01-01', until(first === '9' ? '2261-12-31' : '2299-12-31')],
    },
  }
  return capacities[name]
}
