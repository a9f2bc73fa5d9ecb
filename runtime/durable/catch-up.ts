// Pure functions that compute a durable timer's next firing under its catch-up policy.
import type { DurableTimer } from './delivery-state.ts'

/** Missed ticks that a timer with `catchUp: 'each'` delivers. Older ones are skipped. */
export const catchUpBeatsMax = 1_000

/** `timer` is undefined if the timer has finished. */
export interface NextFiring {
  readonly timer: DurableTimer | undefined
  readonly skipped: number
}

/** Advances at a fixed rate, aligned with the first firing. */
export function afterFiring(timer: DurableTimer, nowMs: number): NextFiring {
  const { periodMs, dueMs } = timer
  if (periodMs === undefined) return { timer: undefined, skipped: 0 }
  const missed = Math.floor(Math.max(0, nowMs - dueMs) / periodMs)
  const skipped = timer.catchUp === 'each' ? Math.max(0, missed - catchUpBeatsMax) : missed
  return { timer: { ...timer, dueMs: dueMs + (skipped + 1) * periodMs }, skipped }
}

/** Drops overdue firings under `skip`; other policies are unaffected. */
export function afterActivation(timer: DurableTimer, nowMs: number): NextFiring {
  const { periodMs, dueMs, catchUp } = timer
  if (catchUp !== 'skip' || dueMs > nowMs) return { timer, skipped: 0 }
  if (periodMs === undefined) return { timer: undefined, skipped: 1 }
  const skipped = Math.floor((nowMs - dueMs) / periodMs) + 1
  return { timer: { ...timer, dueMs: dueMs + skipped * periodMs }, skipped }
}
