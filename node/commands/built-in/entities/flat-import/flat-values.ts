// Converts the cells of one column to the kind of its field. What could be read in two ways is refused.
import { describeThrown } from '../../../../../runtime/faults/thrown.ts'
import { isPlainObject } from '../../../../../runtime/base/predicates.ts'
import { isListKind, kindText } from '../../../../../runtime/definitions/sql-tables.ts'
import { fromExactJson } from '../../../../../transports/codec/exact-json.ts'
import { roundingIn } from '../../../../platform/json/exact-numbers.ts'
import { parseNumber, parseTime } from '../../../../platform/tables/cells.ts'
import { isValue } from '../../../../platform/tables/layout.ts'
import { nullWords } from '../../../../platform/tables/notations.ts'
import type { ColumnKind } from '../../../../../runtime/contracts/sql.ts'
import type { DateOrder, DecimalMark } from '../../../../platform/tables/cells.ts'

/** The ways in which a file may write its numbers and dates. */
export interface Notation {
  readonly mark: DecimalMark
  readonly order: DateOrder
}

/** What a field holds: `kind` from `columns`, and otherwise whatever its default is. */
export interface Target {
  readonly kind: ColumnKind | undefined
  readonly initial: unknown
}

const booleans = new Map([
  ...'true t yes y 1 wahr ja vrai oui'.split(' ').map((word) => [word, true] as const),
  ...'false f no n 0 falsch nein faux non'.split(' ').map((word) => [word, false] as const),
])

export function targetIn({ kind, initial }: Target, field: string): Target | undefined {
  const [kinds, defaults] = [kind, initial].map(
    (one) => new Map(isPlainObject(one) ? Object.entries(one) : []),
  )
  if (kinds?.has(field) !== true && defaults?.has(field) !== true) return undefined
  // `false` leaves a field out of SQL, and says nothing of its kind.
  const declared = kinds?.get(field) as ColumnKind | false | undefined
  return { kind: declared === false ? undefined : declared, initial: defaults?.get(field) }
}

function kindOf({ kind, initial }: Target): ColumnKind | undefined {
  if (kind !== undefined) return kind
  const type = typeof initial
  if (type === 'string' || type === 'number' || type === 'boolean' || type === 'bigint') return type
  return initial instanceof Date ? 'date' : undefined
}

export function isWhole(target: Target): boolean {
  return kindOf(target) === 'integer' || kindOf(target) === 'bigint'
}

/** @returns undefined for an empty cell, whose field keeps its default @throws {TypeError} */
export function cellValue(text: string, target: Target, notation: Notation): unknown {
  const kind = kindOf(target)
  if (kind === 'string') return text === '' && target.initial === null ? undefined : text
  if (nullWords.includes(text.trim()) && (kind !== undefined || text.trim() === '')) return undefined
  const isNested =
    typeof kind === 'object' ||
    (kind === undefined && typeof target.initial === 'object' && target.initial !== null)
  if (isNested || (kind === 'json' && /^\s*[[{]/.test(text)))
    return jsonValue(parsedCell(text), target, notation)
  if (kind !== undefined && kind !== 'json') return plainValue(text.trim(), kind, notation)
  if (isValue(text)) throw new TypeError('could be text or a value, so give its field a kind in "columns"')
  return text
}

function parsedCell(text: string): unknown {
  try {
    const json: unknown = JSON.parse(text)
    if (typeof json === 'object' && roundingIn(text) === undefined) return json
  } catch {
    // The error below says more.
  }
  throw new TypeError('is no list or object in exact JSON, such as ["a","b"]')
}

/** @throws {TypeError} */
export function jsonValue(json: unknown, target: Target, notation: Notation): unknown {
  const { initial } = target
  const kind = kindOf(target)
  if (typeof json === 'string')
    return kind === 'string' || kind === 'json' || kind === undefined
      ? json
      : cellValue(json, target, notation)
  if (typeof json === 'number' && (kind === 'bigint' || kind === 'string' || kind === 'boolean'))
    return cellValue(String(json), target, { ...notation, mark: 'point' })
  if (typeof json !== 'object' || json === null) return json
  if (Object.keys(json)[0]?.startsWith('$') === true) return tagged(json)
  const itemKind = kind !== undefined && isListKind(kind) ? kind[0] : undefined
  const itemOf = (item: unknown): unknown => jsonValue(item, { kind: itemKind, initial: undefined }, notation)
  if (Array.isArray(json)) return initial instanceof Set ? new Set(json.map(itemOf)) : json.map(itemOf)
  const entries = Object.entries(json).map(([field, member]) => {
    const inner = targetIn(target, field)
    return [
      field,
      inner === undefined ? itemOf(member) : (jsonValue(member, inner, notation) ?? null),
    ] as const
  })
  return initial instanceof Map
    ? new Map(entries)
    : { ...(isPlainObject(initial) && initial), ...Object.fromEntries(entries) }
}

function tagged(json: object): unknown {
  try {
    return fromExactJson(json, () => {
      throw new TypeError('a ref needs the lines of "export"')
    })
  } catch (error) {
    throw new TypeError(`is not valid: ${describeThrown(error).message}`, { cause: error })
  }
}

function plainValue(text: string, kind: ColumnKind, { mark, order }: Notation): unknown {
  const refuse = (): never => {
    throw new TypeError(`is no ${kindText(kind)}`)
  }
  if (kind === 'boolean') return booleans.get(text.toLowerCase()) ?? refuse()
  if (kind === 'date') {
    // A bare number could count seconds, milliseconds or a spreadsheet's days.
    const ms = /^[\d.,]+(e\+?\d+)?$/i.test(text) && !/\..*\./.test(text) ? NaN : parseTime(text, order)
    const day = text.replace(/\d\d?:[\d:.,]+\s*([+-]\d{4})?/, '')
    if (!/\d{4}/.test(day)) throw new TypeError('is no date with a year of four digits')
    return Number.isNaN(ms) ? refuse() : new Date(Math.round(ms))
  }
  if (kind === 'bigint' && /^-?\d+$/.test(text)) return BigInt(text)
  // A unit changes the value, or differs between rows.
  const number = /[%\p{Sc}]/u.test(text) ? NaN : parseNumber(text, mark)
  if (!Number.isFinite(number)) refuse()
  if (kind === 'number' && (Math.abs(number) <= Number.MAX_SAFE_INTEGER || /e/i.test(text))) return number
  if (kind === 'number') throw new TypeError('has more digits than a number can hold')
  if (!Number.isSafeInteger(number) || /e/i.test(text)) refuse()
  return kind === 'bigint' ? BigInt(number) : number
}
