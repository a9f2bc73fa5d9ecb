// Turns an entity's state into the rows of its SQL tables.
import { isRef } from '../../../runtime/messaging/ref.ts'
import { entriesOf, fieldOf, unfitFields } from '../../../runtime/definitions/sql-fit.ts'
import { isListKind } from '../../../runtime/definitions/sql-tables.ts'
import { toExactJson } from '../../../transports/codec/exact-json.ts'
import type { ColumnKind } from '../../../runtime/contracts/sql.ts'
import type { Table } from '../../../runtime/definitions/sql-tables.ts'
import type { Cell } from './engine/protocol.ts'

/** For each table, the cells of its rows, one row after the other. @throws {TypeError} a value does not fit its column */
export function cellsOf(tables: readonly Table[], key: string, state: unknown): Cell[][] {
  const [problem] = unfitFields(tables, state).values()
  if (problem !== undefined) throw new TypeError(problem)
  return tables.map(({ fields, items }) => {
    if (items === undefined)
      return [key, ...fields.map(([field, kind]) => cellOf(fieldOf(state, field), kind))]
    const cells: Cell[] = []
    for (const [id, item] of entriesOf(fieldOf(state, items.field))) {
      cells.push(key, items.idKind === 'integer' ? (id as number) : String(id))
      for (const [field, kind] of fields) cells.push(cellOf(fieldOf(item, field), kind))
    }
    return cells
  })
}

function cellOf(value: unknown, kind: ColumnKind): Cell {
  if (value === undefined || value === null) return null
  if (kind === 'json') return JSON.stringify(toExactJson(value, isRef))
  if (typeof kind === 'string') return value instanceof Date ? value.getTime() : (value as Cell)
  if (isListKind(kind)) return Array.from(value as Iterable<unknown>, (item) => cellOf(item, kind[0]))
  return Object.entries(kind).map(([field, inner]) => cellOf(fieldOf(value, field), inner))
}
