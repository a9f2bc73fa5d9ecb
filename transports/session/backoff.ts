// Exponential backoff with jitter for reconnecting.
import { backoffMs } from '../../runtime/time/backoff.ts'
import type { Random } from '../../runtime/contracts/random.ts'

/** Initial and maximum delay. */
export const redialMsBounds = { min: 100, max: 15_000 } as const

/**
 * Doubles after each failure, with jitter between 50% and 100% so that nodes do not reconnect in lockstep.
 * @param failures consecutive failures; 0 gives the initial delay
 */
export function redialMs(failures: number, random: Random, bounds: RedialBounds = redialMsBounds): number {
  const wholeMs = backoffMs(bounds.min, failures, bounds.max)
  return wholeMs / 2 + (random.next() * wholeMs) / 2
}

export interface RedialBounds {
  readonly min: number
  readonly max: number
}
