// Exponential backoff. A caller adds its own jitter, from its own source of randomness.

/** `firstMs` after no failure, and twice as long after each further one, up to `maxMs`. */
export function backoffMs(firstMs: number, failures: number, maxMs: number = Infinity): number {
  // A larger power is Infinity, and 0 × Infinity is NaN.
  return Math.min(firstMs * 2 ** Math.min(failures, 1_023), maxMs)
}
