// Measures the total time for which a process was stopped, starved or blocked.
import type { Clock } from '../../../runtime/contracts/clock.ts'

const sampleIntervalMs = 50

export class PauseMeter {
  readonly #clock: Clock
  readonly #onPause: (ms: number) => void
  #ms = 0
  #sampledMs: number

  /** @param onPause called with the length of each pause */
  constructor(clock: Clock, onPause: (ms: number) => void = () => undefined) {
    this.#clock = clock
    this.#onPause = onPause
    this.#sampledMs = clock.now()
    this.#sample()
  }

  /** Includes the current pause, which has not been sampled yet. */
  get ms(): number {
    return this.#ms + Math.max(0, this.#clock.now() - this.#sampledMs - sampleIntervalMs)
  }

  #sample(): void {
    const before = this.#ms
    this.#ms = this.ms
    if (this.#ms > before) this.#onPause(this.#ms - before)
    this.#sampledMs = this.#clock.now()
    this.#clock.alarm(this.#sampledMs + sampleIntervalMs, () => this.#sample())
  }
}
