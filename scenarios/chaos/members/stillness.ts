// Measures the total time for which a process was stopped, starved or blocked.
import type { Clock } from '../../../runtime/clock.ts'

const lookEveryMs = 50

export class Stillness {
  readonly #clock: Clock
  readonly #stood: (ms: number) => void
  #ms = 0
  #lookedMs: number

  /** @param stood called with the length of each pause */
  constructor(clock: Clock, stood: (ms: number) => void = () => undefined) {
    this.#clock = clock
    this.#stood = stood
    this.#lookedMs = clock.now()
    this.#look()
  }

  /** Includes the current pause, which has not been sampled yet. */
  get ms(): number {
    return this.#ms + Math.max(0, this.#clock.now() - this.#lookedMs - lookEveryMs)
  }

  #look(): void {
    const before = this.#ms
    this.#ms = this.ms
    if (this.#ms > before) this.#stood(this.#ms - before)
    this.#lookedMs = this.#clock.now()
    this.#clock.alarm(this.#lookedMs + lookEveryMs, () => this.#look())
  }
}
