// The values that a failed assertion has compared, taken from its error.
import { changesOf, fieldsOf } from './fields.ts'
import type { Change } from './fields.ts'

export interface TestFailure {
  readonly part: 'workload' | 'check'
  /** `before` is what the assertion has expected, and `after` what it has found. */
  readonly differences: readonly Change[]
  /** Its message has one line. Vitest prints the values apart from that. */
  readonly isTerse: boolean
}

/** Node.js, Vitest and Chai put the values on the error, and Jest in its `matcherResult`. */
export function testFailureOf(part: TestFailure['part'], error: unknown): TestFailure {
  const { matcherResult = error } = Object(error) as { matcherResult?: unknown }
  const { actual, expected } = Object(matcherResult) as { actual?: unknown; expected?: unknown }
  return {
    part,
    differences: changesOf(fieldsOf(expected), fieldsOf(actual)),
    isTerse: !String(error).includes('\n'),
  }
}
