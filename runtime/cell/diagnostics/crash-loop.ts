// Recognizes an actor that keeps failing, as opposed to one that has restarted often in the past.
import { down } from '../cell-flags.ts'
import type { Cell } from '../cell.ts'

/** Failures count as a loop if each comes within this time of the previous one, or of its backoff. */
const closeMs = 15_000
const loopFailures = 3

export function noteFailure({ extras, host, spec }: Cell): void {
  const atMs = host.clock.now()
  const last = extras.failures
  const isClose = last !== undefined && atMs - last.atMs < closeMs + (spec.backoff?.maxMs ?? 0)
  extras.failures = { atMs, inRow: isClose ? last.inRow + 1 : 1 }
}

/** Whether it waits for its backoff after a failure, or has lately failed several times in a row. */
export function keepsFailing({ extrasIfAny: extras, flags }: Cell, nowMs: number): boolean {
  if (extras?.lastFault === undefined) return false
  if ((flags & down) !== 0 && extras.nextStartMs !== undefined) return true
  const { failures } = extras
  return failures !== undefined && failures.inRow >= loopFailures && nowMs - failures.atMs < closeMs
}
