// Command outcomes and exit codes.
import type { Fault } from '../../../runtime/faults/fault.ts'

/** Of a line and of the whole process. */
export type ExitCode = 0 | 1 | 2 | 130

/** What each code means, for help and documents. */
export const exitCodes: readonly (readonly [code: ExitCode, meaning: string])[] = [
  [0, 'all commands succeeded, or the output pipe was closed'],
  [1, 'a command failed or reported a negative result'],
  [2, 'invalid command, argument or option'],
  [130, 'interrupted'],
]

export interface Outcome {
  readonly code: ExitCode
  readonly fault?: Fault
}

export const OK: Outcome = Object.freeze({ code: 0 })
