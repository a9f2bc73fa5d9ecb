// Lets a column follow a field of records whose type changes, such as a number that turns into text. A sink marks the
// columns that it creates for such fields, and changes no others.
import { Fault } from 'troupe'
import { nullWords } from '../../shared/text/notations.ts'
import { quoteName, quoteText } from '../data/columns.ts'
import { kindOfType, timeSpelling } from '../data/field-history.ts'
import type { Column } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'
import type { LoadPlan } from './load-plan.ts'

export const inferredComment = 'Troupe: the type follows the values'

/** The SQL of a database that can convert a column within the transaction of a load. */
export interface Converter {
  /** A number without an exponent or trailing zeros. */
  number(value: string): string
  /** A time as `YYYY-MM-DD HH:MM:SS.ffffff`, at this offset from UTC. */
  time(value: string, offsetMinutes: number): string
  /** Gives the stored column the type of `column`, and the values of the SQL expression `text`. */
  convert(column: Column, text: string): unknown
}

export interface InferredTarget {
  /** The stored types of the marked columns. */
  readonly inferred: ReadonlyMap<string, string>
  /** The type that a new column would get. */
  typeOf(column: Column): Promise<string> | string
  /** Whether the column has any value besides these texts. */
  hasValue(name: string, ignored: readonly string[]): Promise<boolean> | boolean
  /** Discards the values and changes the type, or drops the column so that it is added again. */
  retype(column: Column): unknown
  readonly converter?: Converter
}

/** SQL for `hasValue`. */
export function isValue(
  name: string,
  ignored: readonly string[],
  literal: (text: string) => string = quoteText,
): string {
  const others = ignored.map((text) => ` AND ${name} <> ${literal(text)}`)
  return `${name} IS NOT NULL${others.join('')}`
}

/** Returns whether the column was changed. Throws `value-invalid` if its stored values cannot follow. */
export async function followField(
  workspace: Workspace,
  { clears, scope = {} }: Pick<LoadPlan, 'clears' | 'scope'>,
  column: Column,
  target: InferredTarget,
): Promise<boolean> {
  const { name, inferred } = column
  const stored = target.inferred.get(name)
  if (inferred === undefined || stored === undefined) return false
  const type = await target.typeOf(column)
  if (kindOfType(stored) === kindOfType(type)) return false
  const { former } = inferred
  if (clears && Object.keys(scope).length === 0) await target.retype(column)
  else if (former === undefined) return false
  else if (kindOfType(stored) === 'text') {
    if (former.kind !== 'blank' || (await target.hasValue(name, nullWords))) return false
    await target.retype(column)
    workspace.warn(
      `The earlier values of ${quoteName(name)} were words for null, such as "N/A", and are null now`,
    )
  } else {
    const { converter } = target
    const text = converter && kindOfType(stored) === former.kind ? writtenText(column, converter) : undefined
    if (text === undefined)
      throw new Fault(
        'value-invalid',
        `The field ${quoteName(name)} no longer fits its ${stored} column, whose values cannot be converted to ${type} as they were written`,
        {
          hint: 'Change the type of the column in the target, or declare the former type under types to reject such rows.',
        },
      )
    await converter?.convert(column, text)
  }
  workspace.warn(`The column ${quoteName(name)} was changed from ${stored} to ${type}`)
  return true
}

/** SQL for the text that the stored values had in their records. */
function writtenText({ name, inferred }: Column, converter: Converter): string | undefined {
  const value = quoteName(name)
  if (inferred?.kind === 'timestamp') return `substr(${converter.time(value, 0)}, 1, 19)`
  const { kind, spelling } = inferred?.former ?? {}
  if (spelling === undefined) return undefined
  if (kind === 'json') return `CAST(${value} AS TEXT)`
  if (kind === 'number') return converter.number(value)
  if (kind === 'boolean') return `CASE WHEN ${value} THEN 'true' WHEN NOT ${value} THEN 'false' END`
  const [, clock = '', zone = ''] = timeSpelling.exec(spelling) ?? []
  const [, sign, hours = 0, minutes = 0] = /([-+])(\d\d):?(\d\d)?/.exec(zone) ?? []
  const full = `(${converter.time(value, (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes)))} || '000')`
  // Another writer of the table may have stored more digits.
  const cut = `CASE rtrim(substr(${full}, ${clock.length + 1}), '0:. ') WHEN '' THEN substr(${full}, 1, ${clock.length}) ELSE ${full} END`
  return `replace(${cut}, ' ', '${clock.includes('T') ? 'T' : ' '}') || ${quoteText(zone)}`
}
