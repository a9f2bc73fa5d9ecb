// A clock-based sleep for polling and retry loops.
import type { Timers } from '../contracts/clock.ts'

/** Resolves after `ms`; cannot be cancelled. */
export function pause(timers: Timers, ms: number): Promise<void> {
  return new Promise((resolve) => {
    timers.alarm(timers.now() + ms, resolve)
  })
}
