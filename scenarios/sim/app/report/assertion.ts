// The values that a failed assertion has compared, taken from its error.
import { inspect } from 'node:util'
import { CallSite } from './call-site.ts'
import { changesOf, fieldsOf, shapeOf } from './fields.ts'
import { codeAt } from './source-lines.ts'
import type { Change, Fields } from './fields.ts'

export interface TestFailure {
  readonly part: 'workload' | 'check'
  readonly actual: Fields
  readonly expected: Fields
  /** `before` is what the assertion has expected, and `after` what it has found. */
  readonly differences: readonly Change[]
  /** Both values, if its message leaves them out. Vitest prints them apart from the message. */
  readonly printed: { readonly actual: string; readonly expected: string } | undefined
  readonly site: CallSite | undefined
}

/** Its values are as `inspect` prints them. */
export interface Comparison {
  /** Every value that the assertion has found. */
  readonly all: ReadonlySet<string>
  /** Those that it has not expected, or not so often. An item that has only moved in its list is none. */
  readonly found: ReadonlySet<string>
  readonly expected: ReadonlySet<string>
  /** The values that it has expected instead. */
  readonly missing: ReadonlySet<string>
  /** By how much the number that it has found exceeds the expected number. */
  readonly excess: number | undefined
  /** The properties that differ, and the words in the assertion's line. They only choose among fields that have been read. */
  readonly words: ReadonlySet<string>
}

/** Node.js, Vitest and Chai put the values on the error, and Jest in its `matcherResult`. */
export function testFailureOf(part: TestFailure['part'], error: unknown): TestFailure {
  const { matcherResult = error } = Object(error) as { matcherResult?: unknown }
  const { actual, expected } = Object(matcherResult) as { actual?: unknown; expected?: unknown }
  const values = { actual: fieldsOf(actual), expected: fieldsOf(expected) }
  const isLeftOut = !String(error).includes('\n') && [actual, expected].some((one) => Object(one) === one)
  return {
    part,
    ...values,
    differences: changesOf(values.expected, values.actual),
    printed: isLeftOut ? { actual: print(actual), expected: print(expected) } : undefined,
    site: error instanceof Error ? new CallSite(error) : undefined,
  }
}

export function comparisonOf(failure: TestFailure | undefined): Comparison {
  const { differences = [], actual, expected, site } = failure ?? {}
  const sides = sidesOf(differences)
  const numbers = differences.map(({ before, after }) => Number(after) - Number(before))
  const texts = [
    ...differences.map(({ field }) => field),
    ...(site?.lines() ?? []).flatMap((line) => codeAt(line)),
  ]
  return {
    all: new Set(actual?.values()),
    expected: new Set(expected?.values()),
    found: new Set(sides.flatMap(({ extra }) => extra)),
    missing: new Set(sides.flatMap(({ missing }) => missing)),
    excess: numbers.find((one) => Number.isFinite(one) && one !== 0),
    words: new Set(texts.flatMap((text) => text.match(/[a-z_]\w*/gi) ?? [])),
  }
}

/** The values that only one side has, for each field or list that differs. */
export function sidesOf(
  differences: readonly Change[],
): { readonly field: string; readonly extra: string[]; readonly missing: string[] }[] {
  return Array.from(Map.groupBy(differences, listOf), ([field, own]) => {
    const missing = own.flatMap(({ before }) => before ?? [])
    const extra: string[] = []
    for (const { after } of own) {
      if (after === undefined) continue
      if (missing.includes(after)) missing.splice(missing.indexOf(after), 1)
      else extra.push(after)
    }
    return { field, extra, missing }
  })
}

function listOf({ field }: Change): string {
  return /\[\d+]/.test(field) ? shapeOf(field) : field
}

function print(value: unknown): string {
  return inspect(value, { breakLength: Infinity, compact: true, depth: 4 })
}
