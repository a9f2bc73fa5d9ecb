// Validators for the fields of a supervision spec.
import { escapeText } from '../runtime/faults/escape.ts'
import { Fault } from '../runtime/faults/fault.ts'
import { suggestName } from '../runtime/faults/suggest-name.ts'
import { isRecord } from '../runtime/base/predicates.ts'

/** Characters of an invalid, possibly untrusted value shown in a fault. */
const shownCharactersMax = 60

/** An inclusive range. */
export interface NumberRange {
  readonly min: number
  readonly max: number
  readonly whole?: boolean
  /** Also allows Infinity. */
  readonly endless?: boolean
  readonly unit?: string
}

export function invalidField(field: string, value: unknown, allowed: string, hint: string): Fault {
  const shown = show(value)
  return new Fault(
    'supervision-invalid',
    `Cannot use supervision option ${field}: it is ${shown}, expected ${allowed}`,
    {
      hint,
      details: { field, value: shown, allowed },
    },
  )
}

/** Validates a number; undefined selects the fallback. */
export function numberField(field: string, value: unknown, range: NumberRange, fallback: number): number {
  if (value === undefined) return fallback
  if (typeof value === 'number' && isWithin(value, range)) return value
  const allowed = describe(range)
  throw invalidField(
    field,
    value,
    allowed,
    `Set ${field} to ${allowed}, or leave it out for ${show(fallback)}.`,
  )
}

/** Validates a string union member; undefined selects the fallback. */
export function memberField<T extends string>(
  field: string,
  value: unknown,
  members: readonly T[],
  fallback: T,
): T {
  if (value === undefined) return fallback
  const member = members.find((candidate) => candidate === value)
  if (member !== undefined) return member
  const allowed = members.map((candidate) => `'${candidate}'`).join(' | ')
  const near = typeof value === 'string' ? suggestName(value, members) : undefined
  throw invalidField(
    field,
    value,
    allowed,
    near ? `Write '${near}' for ${field}.` : `Set ${field} to one of ${allowed}.`,
  )
}

/** Validates a boolean; undefined selects the fallback. */
export function flagField(field: string, value: unknown, fallback: boolean): boolean {
  if (value === undefined) return fallback
  if (typeof value === 'boolean') return value
  throw invalidField(
    field,
    value,
    'true | false',
    `Set ${field} to true or false, or leave it out for ${fallback}.`,
  )
}

/** Requires a non-array object. */
export function recordField(field: string, value: unknown): Readonly<Record<string, unknown>> {
  // The caller validates its fields.
  if (isRecord(value)) return value
  throw invalidField(
    field,
    value,
    'an object of options',
    `Give ${field} as an object, or leave it out for the defaults.`,
  )
}

/**
 * Returns the keys with defined values. Throws for an unknown key, suggesting the closest name.
 * @param prefix written before the name in the fault, such as `backoff.`
 */
export function knownKeys(
  record: Readonly<Record<string, unknown>>,
  known: readonly string[],
  prefix = '',
): string[] {
  const keys = Object.keys(record)
  const unknown = keys.find((key) => !known.includes(key))
  if (unknown === undefined) return keys.filter((key) => record[key] !== undefined)
  const near = suggestName(unknown, known)
  const field = `${prefix}${escapeText(unknown, shownCharactersMax)}`
  throw invalidField(
    field,
    record[unknown],
    `one of ${known.join(', ')}`,
    near ? `Write ${prefix}${near} instead of ${field}.` : `Remove ${field}.`,
  )
}

function isWithin(value: number, range: NumberRange): boolean {
  if (value === Infinity) return range.endless === true
  // Written so that NaN fails.
  if (!(value >= range.min && value <= range.max)) return false
  return range.whole !== true || Number.isInteger(value)
}

function describe(range: NumberRange): string {
  const unit = range.unit ? ` ${range.unit}` : ''
  const endless = range.endless ? ', or Infinity' : ''
  return `a ${range.whole ? 'whole ' : ''}number from ${range.min} to ${range.max}${unit}${endless}`
}

// Names what a value is without running any of its code: no toString, no toJSON.
function show(value: unknown): string {
  if (typeof value === 'string') return quoted(value)
  if (Array.isArray(value)) return `a list of ${value.length}`
  if (typeof value === 'bigint') return 'a bigint'
  if (typeof value === 'symbol') return 'a symbol'
  if (typeof value === 'function') return 'a function'
  return typeof value === 'object' && value !== null ? 'an object' : String(value)
}

function quoted(text: string): string {
  return `'${escapeText(text, shownCharactersMax)}'`
}
