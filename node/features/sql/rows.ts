// Turns an entity's state into the rows of its SQL tables.
import { escapeText } from '../../../runtime/faults/escape.ts'
import { isRef } from '../../../runtime/messaging/ref.ts'
import { kindOf } from '../../../runtime/definitions/sql-tables.ts'
import { toExactJson } from '../../../transports/codec/exact-json.ts'
import type { Column, Table } from '../../../runtime/definitions/sql-tables.ts'
import type { Cell } from './engine/protocol.ts'

/** For each table, the cells of its rows, one row after the other. @throws {TypeError} a value does not fit its column */
export function cellsOf(tables: readonly Table[], key: string, state: unknown): Cell[][] {
  return tables.map(({ fields, items }) => {
    if (items === undefined) return [key, ...fields.map((column) => cellOf(state, column, ''))]
    const cells: Cell[] = []
    for (const [id, item] of entriesOf(fieldOf(state, items.field), items)) {
      if (typeof item !== 'object' || item === null)
        throw new TypeError(`"${items.field}" has an item that is no object`)
      cells.push(key, items.idKind === 'number' ? (id as number) : String(id))
      for (const column of fields) cells.push(cellOf(item, column, `${items.field}.`))
    }
    return cells
  })
}

function fieldOf(holder: unknown, field: string): unknown {
  const isHeld = typeof holder === 'object' && holder !== null && Object.hasOwn(holder, field)
  return isHeld ? (holder as Record<string, unknown>)[field] : undefined
}

function entriesOf(
  value: unknown,
  { field, idKind }: NonNullable<Table['items']>,
): Iterable<[unknown, unknown]> {
  if (value === undefined || value === null) return []
  if (Array.isArray(value)) return value.entries()
  if (idKind === 'number' || typeof value !== 'object' || value instanceof Set || value instanceof Date)
    throw new TypeError(`"${field}" is not ${idKind === 'number' ? 'a list' : 'a list, a record or a Map'}`)
  return value instanceof Map ? value : Object.entries(value)
}

function cellOf(holder: unknown, [field, kind]: Column, prefix: string): Cell {
  const value = fieldOf(holder, field)
  if (value === undefined || value === null) return null
  if (kind === 'json') return JSON.stringify(toExactJson(value, isRef))
  const isOutOfRange =
    (value instanceof Date && Number.isNaN(value.getTime())) ||
    (typeof value === 'bigint' && BigInt.asIntN(127, value) !== value)
  if (kindOf(value) === kind && !isOutOfRange)
    return value instanceof Date ? value.getTime() : (value as Cell)
  throw new TypeError(
    `"${prefix}${escapeText(field, 64)}" holds a value that is no ${isOutOfRange ? 'valid ' : ''}${kind}`,
  )
}
