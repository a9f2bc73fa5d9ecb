// The schemas with which governance reads untrusted objects.
import { Fault } from 'troupe'
import * as v from 'valibot'
import { list, parse, pathText, unicode } from '../../shared/schemas.ts'
import type { Schema } from '../../shared/schemas.ts'

/** The longest reason for a ballot, a withdrawal or a contract's result, in characters. */
export const voteReasonLengthMax = 500
/** The longest proposal ID, proposal kind, voter name or contract name, in characters. */
const governanceNameLengthMax = 128

export const plainName: Schema<string> = v.pipe(
  unicode(governanceNameLengthMax),
  v.regex(/^[^\s\p{C}]+$/u, 'must be a name without spaces or control characters'),
)

export function filledText(max: number): Schema<string> {
  return v.pipe(unicode(max), v.regex(/\S/, 'is empty'))
}

/** One name or a non-empty list of them. */
export function plainNames(max: number): Schema<string[]> {
  const toList = v.transform((given: unknown): unknown => (typeof given === 'string' ? [given] : given))
  const distinct = v.transform((all: string[]) => [...new Set(all)])
  return v.pipe(v.unknown(), toList, list(plainName, max), v.nonEmpty('is empty'), distinct)
}

/** @throws {Fault} `NOUN-invalid` */
export function read<T>(noun: string, schema: Schema<T>, value: unknown): T {
  return parse(schema, value, (path, problem) => {
    throw invalid(noun, `${path.length === 0 ? 'it' : `"${shorten(pathText('', path))}"`} ${problem}`)
  })
}

export function invalid(noun: string, problem: string): Fault {
  return new Fault(`${noun}-invalid`, `Invalid ${noun.replace('-', ' ')}: ${problem}`, {
    hint: 'See docs/apps/healing/governance.md for the fields.',
  })
}

export function shorten(text: string): string {
  return text.slice(0, voteReasonLengthMax).toWellFormed()
}
