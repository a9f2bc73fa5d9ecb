// Finds the values that a database would round, wrap or shorten without an error.
import { Fault } from 'troupe'
import {
  digitsOf,
  familyOf,
  isInteger,
  quoteName,
  quoteText,
  scaleOf,
  scan,
  toText,
} from '../data/columns.ts'
import type { Column, Table } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'

/** What a target column can hold. Limits that the database enforces itself may be left out. */
export type Capacity =
  | {
      readonly kind: 'decimal'
      readonly scale?: number
      readonly wholeDigits?: number
      readonly allowsNaN?: boolean
    }
  | { readonly kind: 'integer'; readonly min: bigint; readonly max: bigint }
  | { readonly kind: 'float'; readonly type: 'FLOAT' | 'DOUBLE' }
  | {
      readonly kind: 'time'
      readonly digits: number | 'date'
      readonly range?: readonly [string, string]
      readonly isTimeOfDay?: boolean
      /** The database ignores an offset in a text. */
      readonly ignoresOffset?: boolean
    }
  | { readonly kind: 'labels'; readonly labels: readonly string[]; readonly isSet: boolean }
  | { readonly kind: 'text'; readonly length: number }

export function integerCapacity(bits: number, isSigned: boolean): Capacity {
  const count = 2n ** BigInt(isSigned ? bits - 1 : bits)
  return { kind: 'integer', min: isSigned ? -count : 0n, max: count - 1n }
}

/** Counts the significant decimal places of a number's text, which may have an exponent. */
function placesOf(text: string): string {
  const exponent = `coalesce(TRY_CAST(regexp_extract(${text}, '[eE]([-+]?\\d+)$', 1) AS INTEGER), 0)`
  return `length(rtrim(regexp_extract(${text}, '\\.(\\d*)', 1), '0')) - ${exponent}`
}

const datePart = /^\s*\d+-\d+-\d/
const offsetPart = /:[\d.]+ ?[-+][0:]*[1-9][\d:]*\s*$/
/** The database would take the value from its clock, or choose the order of day and month. */
const guessedTime = /\b(now|today|tomorrow|yesterday)\b|^\s*((0?[1-9]|1[0-2])[-./]){2}\d/

/** SQL conditions, each of which means that a value does not fit. */
function misfits(column: Column, capacity: Capacity): string[] {
  const { type } = column
  const value = quoteName(column.name)
  const text = toText(column)
  if (capacity.kind === 'text') return [`length(${text}) > ${capacity.length}`]
  if (capacity.kind === 'labels') {
    const given = capacity.isSet ? `string_split(nullif(${text}, ''), ',')` : `[${text}]`
    return [`NOT list_has_all([${capacity.labels.map(quoteText).join(', ')}], ${given})`]
  }
  if (capacity.kind === 'time') {
    const { digits, range, isTimeOfDay = false, ignoresOffset = false } = capacity
    const finer =
      digits === 'date' ? '[ T](0*[1-9]\\d*:|00:[0:.]*[1-9])' : `:\\d\\d\\.\\d{${digits}}\\d*[1-9]`
    const hasFinerPart = `regexp_matches(${text}, '${finer}')`
    const isExact = type === 'DATE' || (/^TIME(STAMP( WITH.*)?)?$/.test(type) && Number(digits) >= 6)
    const isInRange = `TRY_CAST(${text} AS TIMESTAMPTZ) BETWEEN '${range?.[0]}' AND '${range?.[1]}'`
    const changed = [
      ...(isTimeOfDay ? [datePart] : []),
      ...(type === 'VARCHAR' ? [guessedTime] : []),
      ...(type === 'VARCHAR' && ignoresOffset ? [offsetPart] : []),
    ]
    return [
      ...(isExact ? [] : [hasFinerPart]),
      ...changed.map(({ source }) => `regexp_matches(${text}, '${source}', 'i')`),
      ...(range ? [`NOT coalesce(${isInRange}, false)`] : []),
    ]
  }
  // Leading zeros and a plus sign belong to a code.
  const found = type === 'VARCHAR' ? [`regexp_matches(${value}, '^(\\+|0\\d)')`] : []
  const mayExceed = (scale: number): boolean => !/^DECIMAL|INT/.test(type) || scaleOf(type) > scale
  if (capacity.kind === 'float') {
    if (type === capacity.type || type === 'FLOAT' || type === 'BOOLEAN') return []
    const stored = `TRY_CAST(${text} AS ${capacity.type})::VARCHAR`
    return [...found, `${digitsOf(stored)} IS DISTINCT FROM ${digitsOf(text)}`]
  }
  if (capacity.kind === 'integer') {
    const { min, max } = capacity
    const number =
      familyOf(type) === 'boolean' || isInteger(type) ? `${value}::HUGEINT` : `TRY_CAST(${text} AS HUGEINT)`
    if (mayExceed(0)) found.push(`${placesOf(text)} > 0`)
    return [...found, `NOT coalesce(${number} BETWEEN ${min} AND ${max}, false)`]
  }
  const { scale, wholeDigits, allowsNaN = false } = capacity
  if (scale !== undefined && mayExceed(scale)) found.push(`${placesOf(text)} > ${scale}`)
  if (wholeDigits !== undefined) {
    if (!allowsNaN) found.push(`NOT coalesce(isfinite(TRY_CAST(${text} AS DOUBLE)), false)`)
    found.push(`length(ltrim(regexp_extract(${text}, '^-?(\\d*)', 1), '0')) > ${wholeDigits}`)
  }
  return found
}

/** The first value that a column of this capacity would change, or null. */
export async function firstMisfit(
  workspace: Workspace,
  table: Table,
  column: Column,
  capacity: Capacity | undefined,
): Promise<string | null> {
  const conditions = capacity === undefined || table.rows === 0 ? [] : misfits(column, capacity)
  if (conditions.length === 0) return null
  return workspace.value(`SELECT ${toText(column)} FROM ${scan(table)}
    WHERE ${quoteName(column.name)} IS NOT NULL AND (${conditions.join(' OR ')}) LIMIT 1`)
}

/** The decimal places that a number column needs. Those of a double depend on its values, as after 0.1 + 0.2. */
export async function scaleNeeded(workspace: Workspace, table: Table, column: Column): Promise<number> {
  if (column.type !== 'DOUBLE' || column.inferred === undefined) return scaleOf(column.type)
  return Number(await workspace.value(`SELECT max(${placesOf(toText(column))}) FROM ${scan(table)}`))
}

export function valueInvalid(targetType: string, name: string, value: string): Fault {
  return new Fault(
    'value-invalid',
    `The ${targetType} column ${quoteName(name)} cannot store ${value.slice(0, 200)} unchanged`,
    { hint: 'Change the type of the column, or cast the value in SQL.' },
  )
}
