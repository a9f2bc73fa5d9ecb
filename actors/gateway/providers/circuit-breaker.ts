// Stops calls to a failing target, and lets one probe through after a pause.

export class CircuitBreaker {
  readonly #failuresMax: number
  readonly #openMs: number
  #failures = 0
  #openUntilMs = 0
  /** Whether the latest failure was a 429. */
  isRateLimited = false

  constructor({ failures = 3, openMs = 10_000 }: { failures?: number; openMs?: number } = {}) {
    this.#failuresMax = failures
    this.#openMs = openMs
  }

  get waitMs(): number {
    return Math.max(0, this.#openUntilMs - performance.now())
  }

  get state(): 'closed' | 'open' | 'half-open' {
    if (this.waitMs > 0) return 'open'
    return this.#failures >= this.#failuresMax ? 'half-open' : 'closed'
  }

  /** A probe reopens the circuit until it succeeds, so a cancelled probe needs no clean-up. */
  tryAcquire(): boolean {
    const { state } = this
    if (state === 'half-open') {
      this.#openUntilMs = performance.now() + this.#openMs
      this.isRateLimited = false
    }
    return state !== 'open'
  }

  succeed(): void {
    this.#failures = 0
    // A request that was already running does not cancel a Retry-After.
    if (!this.isRateLimited) this.#openUntilMs = 0
  }

  fail(isRateLimited = false, retryAfterMs?: number): void {
    this.isRateLimited = isRateLimited
    this.#failures++
    const pauseMs = retryAfterMs ?? (this.#failures >= this.#failuresMax ? this.#openMs : 0)
    this.#openUntilMs = Math.max(this.#openUntilMs, performance.now() + pauseMs)
  }
}
