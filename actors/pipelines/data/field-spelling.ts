// Restores the text that a typed value had in its record. A source uses this SQL to check that a spelling restores
// each of its values, and a sink uses the same SQL to convert a column, so a conversion gives exactly the written text.
import { digitsOf, quoteText, withoutTrailingZeros } from './columns.ts'
import type { FieldKind, InferredField } from './columns.ts'

/** Numbers, booleans and nested values as JavaScript writes them. */
export const plainSpelling = 'plain'

/** The groups are the date with the time of day, and the zone. */
const timeSpelling = /^(\d{4}-\d\d-\d\d(?:[T ]\d\d:\d\d(?::\d\d(?:\.\d{1,9})?)?)?)( ?(?:Z|UTC|[-+][\d:]+))?$/
const jsonString = String.raw`"(?:[^"\\]|\\.)*"`

export const isTime = (kind: FieldKind): boolean => ['date', 'timestamp', 'instant'].includes(kind)

/** The spelling of one value. That of a time is a pattern such as `0000-00-00T00:00:00+02:00`. */
export function spellingOf(kind: FieldKind, example: string): string | undefined {
  if (!isTime(kind)) return plainSpelling
  const [, clock, zone = ''] = timeSpelling.exec(example) ?? []
  return clock && clock.replaceAll(/\d/g, '0') + zone
}

/**
 * SQL for the text of a value in its field's spelling. Without a spelling, a time is ISO 8601 in UTC.
 * @param printed SQL for the value as any of the databases prints it
 */
export function writtenText(printed: string, { kind, spelling }: InferredField): string {
  if (kind === 'number') return numberText(printed)
  if (kind === 'boolean') return `TRY_CAST(${printed} AS BOOLEAN)::VARCHAR`
  if (kind === 'json') return `regexp_replace(${printed}, '(${jsonString})|\\s', '\\1', 'g')`
  if (!isTime(kind)) return printed
  const time = `TRY_CAST(${printed} AS ${kind === 'instant' ? 'TIMESTAMPTZ' : 'TIMESTAMP'})`
  const [, clock, zone = ''] = timeSpelling.exec(spelling ?? (kind === 'date' ? '0000-00-00' : '')) ?? []
  const [, sign, hours = 0, minutes = 0] = /([-+])(\d\d):?(\d\d)?/.exec(zone) ?? []
  const offsetMicros = (sign === '-' ? -60e6 : 60e6) * (Number(hours) * 60 + Number(minutes))
  const local = `make_timestamp(epoch_us(${time}) + ${offsetMicros})`
  if (clock === undefined)
    return `(replace(${local}::VARCHAR, ' ', 'T') || '${kind === 'instant' ? 'Z' : ''}')`
  const full = `strftime(${local}, '%Y-%m-%d${clock.includes('T') ? 'T' : ' '}%H:%M:%S.%f000')`
  // Another writer of the table may have stored more digits than the spelling has.
  return `(if(rtrim(${full}[${clock.length + 1}:], '0:. ') = '', ${full}[:${clock.length}], ${full}) || ${quoteText(zone)})`
}

/** JavaScript writes an exponent below 1e-6 and from 1e21 on. Each database has other limits. */
function numberText(printed: string): string {
  const double = `TRY_CAST(${printed} AS DOUBLE)`
  const hasExponent = `(abs(${double}) < 1e-6 OR abs(${double}) >= 1e21) AND ${double} <> 0`
  const shortest = `${double}::VARCHAR`
  const isDouble = `contains(${printed}, 'e') OR ${digitsOf(shortest)} = ${digitsOf(printed)}`
  const expanded = `coalesce(TRY_CAST(${shortest} AS DECIMAL(38,24))::VARCHAR, TRY_CAST(${shortest} AS DECIMAL(38,0))::VARCHAR)`
  const plain = `CASE WHEN NOT contains(${printed}, 'e') THEN ${printed} WHEN contains(${shortest}, 'e') THEN ${expanded} ELSE ${shortest} END`
  return `CASE WHEN NOT isfinite(${double}) THEN replace(replace(${shortest}, 'inf', 'Infinity'), 'nan', 'NaN')
    WHEN ${hasExponent} AND (${isDouble}) THEN replace(${shortest}, 'e-0', 'e-')
    WHEN ${double} IS NOT NULL THEN ${withoutTrailingZeros(plain)} END`
}

/** SQL that is true for JSON whose keys a database may have sorted, or whose exponents it may have expanded. */
export function mayBeNormalized(printed: string): string {
  return `regexp_matches(regexp_replace(${printed}, '${jsonString}', '""', 'g'), ', ?"":|0\\.0{6}|[\\d.]{16}|\\de')`
}
