// Finds the fields of a state that do not fit their SQL columns.
import { escapeText } from '../faults/escape.ts'
import { isPlainObject } from '../base/predicates.ts'
import { isListKind, kindOf } from './sql-tables.ts'
import type { ColumnKind } from '../contracts/sql.ts'
import type { Table } from './sql-tables.ts'

/** A value that does not fit, and the path to it from the value that was checked. */
type Misfit = readonly [path: string, expected: string]

/** @returns a description of the problem of each top-level field that has one */
export function unfitFields(tables: readonly Table[], state: unknown): Map<string, string> {
  const unfit = new Map<string, string>()
  const note = (field: string, misfit: Misfit | undefined): void => {
    if (misfit !== undefined)
      unfit.set(field, `"${escapeText(field + misfit[0], 100)}" holds a value that is no ${misfit[1]}`)
  }
  for (const table of tables) {
    const { fields, items } = table
    if (items !== undefined) note(items.field, misfitOfItems(fieldOf(state, items.field), table))
    else for (const [field, kind] of fields) note(field, misfitOf(fieldOf(state, field), kind))
  }
  return unfit
}

export function fieldOf(holder: unknown, field: string): unknown {
  const isHeld = typeof holder === 'object' && holder !== null && Object.hasOwn(holder, field)
  return isHeld ? (holder as Record<string, unknown>)[field] : undefined
}

/** The positions or keys of a list, record or Map, with their items. */
export function entriesOf(value: unknown): Iterable<[unknown, unknown]> {
  if (value === undefined || value === null) return []
  return Array.isArray(value) || value instanceof Map ? value.entries() : Object.entries(value)
}

function misfitOfItems(value: unknown, { fields, items }: Table): Misfit | undefined {
  if (value === undefined || value === null) return undefined
  if (!Array.isArray(value)) {
    if (items?.idKind === 'integer') return ['', 'list']
    if (!isPlainObject(value) && !(value instanceof Map)) return ['', 'list, record or Map']
  }
  for (const [, item] of entriesOf(value)) {
    const misfit: Misfit | undefined =
      typeof item === 'object' && item !== null ? misfitOfFields(item, fields) : ['[]', 'object']
    if (misfit !== undefined) return misfit
  }
  return undefined
}

function misfitOfFields(holder: object, fields: Table['fields']): Misfit | undefined {
  for (const [field, kind] of fields) {
    const misfit = misfitOf(fieldOf(holder, field), kind)
    if (misfit !== undefined) return [`.${field}${misfit[0]}`, misfit[1]]
  }
  return undefined
}

function misfitOf(value: unknown, kind: ColumnKind): Misfit | undefined {
  if (value === undefined || value === null || kind === 'json') return undefined
  if (kind === 'integer') return Number.isSafeInteger(value) ? undefined : ['', kind]
  if (typeof kind === 'string') {
    if (kindOf(value) !== kind) return ['', kind]
    if (value instanceof Date && Number.isNaN(value.getTime())) return ['', 'valid date']
    return typeof value === 'bigint' && BigInt.asIntN(127, value) !== value
      ? ['', 'bigint of up to 127 bits']
      : undefined
  }
  if (!isListKind(kind))
    return isPlainObject(value) ? misfitOfFields(value, Object.entries(kind)) : ['', 'object']
  if (!Array.isArray(value) && !(value instanceof Set)) return ['', 'list']
  for (const item of value) {
    const misfit = misfitOf(item, kind[0])
    if (misfit !== undefined) return [`[]${misfit[0]}`, misfit[1]]
  }
  return undefined
}
