// A fixed-window rate limiter for join attempts, per source.
import type { Clock } from '../../../runtime/contracts/clock.ts'

/** Attempts per source and window. */
export const joinTriesMax = 240
export const joinTryWindowMsDefault = 60_000
/** Tracked sources; the least recently seen is evicted. */
export const joinSourcesMax = 1_000

interface Window {
  readonly endsAtMs: number
  count: number
}

export class JoinRateLimiter {
  readonly #clock: Clock
  /** In LRU order. */
  readonly #windows = new Map<string, Window>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Counts an attempt and returns whether it exceeds the limit. */
  isLimited(source: string): boolean {
    const now = this.#clock.now()
    const found = this.#windows.get(source)
    const window =
      found !== undefined && now < found.endsAtMs
        ? found
        : { endsAtMs: now + joinTryWindowMsDefault, count: 0 }
    window.count++
    this.#windows.delete(source)
    this.#windows.set(source, window)
    const [oldest] = this.#windows.keys()
    if (this.#windows.size > joinSourcesMax && oldest !== undefined) this.#windows.delete(oldest)
    return window.count > joinTriesMax
  }
}
