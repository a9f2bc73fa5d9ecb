// Limits a rate by key, in bounded memory.
import { BoundedMap } from '../../runtime/base/bounded-map.ts'

/** Keys that a rate limiter tracks. One more evicts the least recently used. */
const rateKeysMaxDefault = 100_000

export interface RateLimit {
  /** The attempts that a key has at first, and at most. */
  readonly limit: number
  readonly everyMs: number
  /** The attempts that a key regains every `everyMs`. Default `limit`, which gives fixed windows. */
  readonly refill?: number
  /** Default 100,000. One more key evicts the least recently used. */
  readonly keysMax?: number
}

interface Bucket {
  used: number
  refilledMs: number
}

/** A token bucket for each key, in this thread's memory. */
export class RateLimiter {
  readonly limit: number
  readonly #clock: { now(): number }
  readonly #rate: RateLimit
  /** Least recently used first. */
  readonly #buckets: BoundedMap<string, Bucket>

  /** @param clock usually `app.clock` */
  constructor(clock: { now(): number }, rate: RateLimit) {
    this.#clock = clock
    this.#rate = rate
    this.limit = rate.limit
    this.#buckets = new BoundedMap(Math.max(1, rate.keysMax ?? rateKeysMaxDefault))
  }

  /** Counts an attempt, or returns false if none is left. */
  take(key: string): boolean {
    const nowMs = this.#clock.now()
    const bucket = this.#current(key, nowMs) ?? { used: 0, refilledMs: nowMs }
    if (!this.#buckets.delete(key)) this.#evict(nowMs)
    this.#buckets.set(key, bucket)
    if (bucket.used >= this.limit) return false
    bucket.used++
    return true
  }

  /** The time until `take` succeeds. */
  waitMs(key: string): number {
    const nowMs = this.#clock.now()
    const bucket = this.#current(key, nowMs)
    if (bucket === undefined || bucket.used < this.limit) return 0
    return Math.ceil(bucket.refilledMs + this.#rate.everyMs - nowMs)
  }

  /** Gives attempts back. */
  refund(key: string, count: number = 1): void {
    const bucket = this.#buckets.get(key)
    if (bucket !== undefined) bucket.used -= count
  }

  /** Undefined if the key has all its attempts. */
  #current(key: string, nowMs: number): Bucket | undefined {
    const bucket = this.#buckets.get(key)
    if (bucket === undefined) return undefined
    const { everyMs, refill = this.limit } = this.#rate
    const periods = Math.floor((nowMs - bucket.refilledMs) / everyMs)
    if (periods > 0) {
      bucket.used -= periods * refill
      bucket.refilledMs += periods * everyMs
    }
    return bucket.used > 0 ? bucket : undefined
  }

  /** Drops the oldest keys that have all their attempts again. */
  #evict(nowMs: number): void {
    for (let key = this.#buckets.oldestKey; key !== undefined; key = this.#buckets.oldestKey) {
      if (this.#current(key, nowMs) !== undefined) return
      this.#buckets.delete(key)
    }
  }
}
