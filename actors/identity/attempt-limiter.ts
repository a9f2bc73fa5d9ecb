// Limits attempts per key and minute.
import { Fault } from 'troupe'

export class AttemptLimiter {
  readonly #perMinute: number
  /** In order of expiry. */
  readonly #windows = new Map<string, { count: number; endsMs: number }>()

  constructor(perMinute: number) {
    this.#perMinute = perMinute
  }

  /** Counts an attempt, or throws `login-limited`. */
  take(key: string): void {
    const nowMs = performance.now()
    for (const [oldKey, { endsMs }] of this.#windows) {
      if (endsMs > nowMs) break
      this.#windows.delete(oldKey)
    }
    const window = this.#windows.get(key) ?? { count: 0, endsMs: nowMs + 60_000 }
    this.#windows.set(key, window)
    if (++window.count <= this.#perMinute) return
    throw new Fault('login-limited', `More than ${this.#perMinute} attempts in a minute`, {
      hint: `Retry in ${Math.ceil((window.endsMs - nowMs) / 1_000)} s.`,
    })
  }

  reset(key: string): void {
    this.#windows.delete(key)
  }
}
