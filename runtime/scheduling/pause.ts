// A clock-based sleep for polling and retry loops.
import type { Clock } from '../contracts/clock.ts'

/** Resolves after `ms`; cannot be cancelled. */
export function pause(clock: Clock, ms: number): Promise<void> {
  return new Promise((resolve) => {
    clock.alarm(clock.now() + ms, resolve)
  })
}
