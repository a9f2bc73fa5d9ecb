// Exponential backoff with jitter for reconnecting.
import type { Random } from '../../runtime/contracts/random.ts'

/** Initial and maximum delay. */
export const redialMsBounds = { min: 100, max: 15_000 } as const

/**
 * Doubles after each failure, with jitter between 50% and 100% so that nodes do not reconnect in lockstep.
 * @param failures consecutive failures; 0 gives the initial delay
 */
export function redialMs(failures: number, random: Random, bounds: RedialBounds = redialMsBounds): number {
  const wholeMs = Math.min(bounds.min * 2 ** Math.min(failures, 30), bounds.max)
  return wholeMs / 2 + (random.next() * wholeMs) / 2
}

export interface RedialBounds {
  readonly min: number
  readonly max: number
}
