// Converts values between JavaScript and DuckDB.
import * as duckdb from '@duckdb/node-api'
import { isListKind } from '../../../../runtime/definitions/sql-tables.ts'
import { EngineError } from './protocol.ts'
import type { DuckDBAppender, DuckDBType, DuckDBValue } from '@duckdb/node-api'
import type { ColumnKind, ValueKind } from '../../../../runtime/contracts/sql.ts'
import type { Cell } from './protocol.ts'

const { DuckDBTypeId: ids } = duckdb
const dayMs = 86_400_000

const valueTypes: Readonly<Record<ValueKind, readonly [name: string, type: DuckDBType]>> = {
  string: ['VARCHAR', duckdb.VARCHAR],
  number: ['DOUBLE', duckdb.DOUBLE],
  integer: ['BIGINT', duckdb.BIGINT],
  bigint: ['HUGEINT', duckdb.HUGEINT],
  boolean: ['BOOLEAN', duckdb.BOOLEAN],
  date: ['TIMESTAMPTZ', duckdb.TIMESTAMPTZ],
  json: ['JSON', duckdb.VARCHAR],
}

export function quoted(name: string): string {
  return `"${name.replaceAll('"', '""')}"`
}

export function sqlTypeOf(kind: ColumnKind): string {
  if (typeof kind === 'string') return valueTypes[kind][0]
  if (isListKind(kind)) return `${sqlTypeOf(kind[0])}[]`
  const fields = Object.entries(kind).map(([field, inner]) => `${quoted(field)} ${sqlTypeOf(inner)}`)
  return `STRUCT(${fields.join()})`
}

export function appendCell(appender: DuckDBAppender, kind: ColumnKind, cell: Cell): void {
  if (cell === null) appender.appendNull()
  else if (typeof cell === 'object') appender.appendValue(nestedValue(cell, kind), nestedType(kind))
  else if (kind === 'date') appender.appendTimestampTZ(timestampOf(cell as number))
  else if (kind === 'integer') appender.appendBigInt(BigInt(cell))
  else if (typeof cell === 'number') appender.appendDouble(cell)
  else if (typeof cell === 'boolean') appender.appendBoolean(cell)
  else if (typeof cell === 'bigint') appender.appendHugeInt(cell)
  else appender.appendVarchar(cell)
}

function nestedType(kind: ColumnKind): DuckDBType {
  if (typeof kind === 'string') return valueTypes[kind][1]
  if (isListKind(kind)) return duckdb.LIST(nestedType(kind[0]))
  return new duckdb.DuckDBStructType(Object.keys(kind), Object.values(kind).map(nestedType))
}

function nestedValue(cell: Cell, kind: ColumnKind): DuckDBValue {
  if (cell === null) return null
  if (typeof cell !== 'object')
    return kind === 'date' ? timestampOf(cell as number) : kind === 'integer' ? BigInt(cell) : cell
  if (isListKind(kind)) return duckdb.listValue(cell.map((item) => nestedValue(item, kind[0])))
  const fields = Object.entries(kind as Readonly<Record<string, ColumnKind>>).map(([field, inner], at) => [
    field,
    nestedValue(cell[at] ?? null, inner),
  ])
  return duckdb.structValue(Object.fromEntries(fields) as Record<string, DuckDBValue>)
}

/** @throws {EngineError} */
export function boundValue(value: unknown): readonly [DuckDBValue, DuckDBType] {
  if (value === null) return [null, duckdb.SQLNULL]
  if (typeof value === 'string') return [value, duckdb.VARCHAR]
  if (typeof value === 'boolean') return [value, duckdb.BOOLEAN]
  if (typeof value === 'bigint' && BigInt.asIntN(127, value) === value) return [value, duckdb.HUGEINT]
  // Functions such as `substr` and `round` take no double, and some take no 64-bit integer either.
  if (typeof value === 'number') return [value, (value | 0) === value ? duckdb.INTEGER : duckdb.DOUBLE]
  if (value instanceof Date && !Number.isNaN(value.getTime()))
    return [timestampOf(value.getTime()), duckdb.TIMESTAMPTZ]
  const items = Array.isArray(value) ? value.map(boundValue) : undefined
  const types = new Set(
    items?.flatMap(([item, type]) => (item === null ? [] : type === duckdb.INTEGER ? duckdb.DOUBLE : type)),
  )
  const [type = duckdb.SQLNULL] = types
  if (items !== undefined && types.size <= 1)
    return [duckdb.listValue(items.map(([item]) => item)), duckdb.LIST(type)]
  throw new EngineError(
    'invalid',
    'a bound value is not a string, number, boolean, bigint, date, null or a list of one of these',
  )
}

export function resultValue(value: DuckDBValue, type: DuckDBType): unknown {
  if (value === null) return null
  if (typeof value === 'string') return type.alias === 'JSON' ? JSON.parse(value) : value
  if (typeof value === 'bigint') {
    const isCount = type.typeId === ids.BIGINT || type.typeId === ids.UBIGINT
    return isCount && Number.isSafeInteger(Number(value)) ? Number(value) : value
  }
  if (typeof value !== 'object') return value
  if (value instanceof duckdb.DuckDBTimestampTZValue || value instanceof duckdb.DuckDBTimestampValue)
    return new Date(Number(value.micros / 1_000n))
  if (value instanceof duckdb.DuckDBDateValue) return new Date(value.days * dayMs)
  if (value instanceof duckdb.DuckDBBlobValue) return new Uint8Array(value.bytes)
  if (value instanceof duckdb.DuckDBListValue && type.typeId === ids.LIST)
    return value.items.map((item) => resultValue(item, type.valueType))
  if (value instanceof duckdb.DuckDBStructValue && type.typeId === ids.STRUCT)
    return Object.fromEntries(
      type.entryNames.map((name) => [
        name,
        resultValue(value.entries[name] ?? null, type.typeForEntry(name)),
      ]),
    )
  return value.toString()
}

function timestampOf(ms: number): duckdb.DuckDBTimestampTZValue {
  return duckdb.timestampTZValue(BigInt(ms) * 1_000n)
}
