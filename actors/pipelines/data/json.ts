// Converts rows to and from JSON without rounding numbers.
import { familyOf, fitsNumber, scaleOf } from './columns.ts'
import type { Column, Row, TextRow } from './columns.ts'

interface RawJson {
  readonly rawJSON: string
}

const json = JSON as unknown as {
  rawJSON(text: string): RawJson
  isRawJSON(value: unknown): value is RawJson
}

/** A number that is kept as its digits, which `JSON.stringify` writes unchanged. */
export const exactNumber: (text: string) => RawJson = json.rawJSON
export const isExactNumber: (value: unknown) => value is RawJson = json.isRawJSON

export function mayHaveLongNumber(text: string): boolean {
  return /[\d.]{16}|\de[-+]?\d{3}/i.test(text)
}

/** Like `JSON.parse`, but passes the digits of a number that would be rounded to `keep`. */
export function parseJson(text: string, keep: (digits: string) => unknown = exactNumber): unknown {
  if (!mayHaveLongNumber(text)) return JSON.parse(text)
  return JSON.parse(text, (_, value: unknown, context?: { source: string }) =>
    typeof value === 'number' && context !== undefined && !fitsNumber(context.source)
      ? keep(context.source)
      : value,
  )
}

/** Like `parseJson`, but also accepts `NaN`, `Infinity` and `-Infinity`, which Python writes by default. */
export function parseDataJson(
  text: string,
  keep?: (digits: string) => unknown,
  nonFinite: (word: string) => unknown = Number,
): unknown {
  try {
    return parseJson(text, keep)
  } catch (error) {
    if (!/NaN|Infinity/.test(text)) throw error
  }
  const marker = crypto.randomUUID()
  let isInString = false
  const quoted = text.replaceAll(/\\.|"|NaN|-?Infinity/g, (token) => {
    if (token === '"') isInString = !isInString
    return isInString || token === '"' || token.startsWith('\\') ? token : `"${marker}${token}"`
  })
  function restore(value: unknown): unknown {
    if (typeof value === 'string')
      return value.startsWith(marker) ? nonFinite(value.slice(marker.length)) : value
    if (Array.isArray(value)) return value.map(restore)
    if (!isRecord(value)) return value
    return Object.fromEntries(
      Object.entries(value).map(([key, item]) => [key.replace(marker, ''), restore(item)]),
    )
  }
  try {
    return restore(parseJson(quoted, keep))
  } catch (error) {
    throw error instanceof SyntaxError ? new SyntaxError(error.message.replaceAll(marker, '')) : error
  }
}

/** Like `JSON.stringify`, but writes `NaN` and the infinities as strings that start with `marker`, instead of null. */
export function stringifyMarked(value: unknown, marker: string): string {
  const text = JSON.stringify(value)
  if (!text.includes('null')) return text
  return JSON.stringify(value, (_, item: unknown) =>
    typeof item === 'number' && !Number.isFinite(item) ? `${marker}${item}` : item,
  )
}

export function isRecord(value: unknown): value is Row {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !isExactNumber(value)
}

/** Follows a path such as `data.items`. A key may contain dots, as `@odata.nextLink` does. */
export function valueAt(value: unknown, path: string): unknown {
  if (!isRecord(value)) return undefined
  if (Object.hasOwn(value, path)) return value[path]
  for (const { index } of path.matchAll(/\./g)) {
    const found = valueAt(value[path.slice(0, index)], path.slice(index + 1))
    if (found !== undefined) return found
  }
  return undefined
}

export interface NumberDecoding {
  /** For a number that JavaScript would round. Default: a string. */
  readonly keep?: (digits: string) => unknown
  /** `keep` also gets the decimals that have trailing zeros. */
  readonly keepsZeros?: boolean
  /** For `inf`, `nan` and the like. Default: a string. */
  readonly nonFinite?: (word: string) => unknown
}

/** For rows that are written as JSON. */
export const exactDigits: NumberDecoding = { keep: exactNumber, keepsZeros: true }

/** Makes objects from text rows. */
export function rowDecoder(
  columns: readonly Column[],
  { keep = String, keepsZeros = false, nonFinite = String }: NumberDecoding = {},
): (row: TextRow) => Row {
  const families = columns.map(({ type }) => familyOf(type))
  const isPadded = columns.map(({ type }) => keepsZeros && scaleOf(type) > 0)
  function decode(text: string | null, index: number): unknown {
    if (text === null) return null
    if (families[index] === 'boolean') return text === 'true'
    if (families[index] === 'json') return parseDataJson(text, keep, nonFinite)
    if (families[index] !== 'number') return text
    if (!Number.isFinite(Number(text))) return nonFinite(text)
    return fitsNumber(text) && !(isPadded[index] === true && text.endsWith('0')) ? Number(text) : keep(text)
  }
  return (row) =>
    Object.fromEntries(columns.map(({ name }, index) => [name, decode(row[index] ?? null, index)]))
}
