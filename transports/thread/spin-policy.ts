// Decides whether the reader of an empty ring keeps polling or sleeps.
import type { Clock } from '../../runtime/contracts/clock.ts'

/** Spins in a row that may find nothing before the reader starts to skip them. */
const missesTolerated = 2
/** Times in a row that an idle thread sleeps at once, before it tries polling for messages again. */
const skipsMax = 64

/**
 * Polling pays only if the writer runs meanwhile. On a shared core it delays the writer by the whole spin, and with
 * sparse traffic it only burns CPU. Spins that find nothing therefore back off exponentially, until one succeeds.
 */
export class SpinPolicy {
  readonly #clock: Pick<Clock, 'now'>
  readonly #spinMs: number
  #state: 'asleep' | 'received' | 'spinning' = 'asleep'
  #untilMs = 0
  #misses = 0
  #skips = 0

  constructor(clock: Pick<Clock, 'now'>, spinMs: number) {
    this.#clock = clock
    this.#spinMs = spinMs
  }

  /** A poll found frames. */
  received(): void {
    if (this.#state === 'spinning') this.#misses = 0
    this.#state = 'received'
  }

  /** A poll found nothing. Returns whether to poll again. */
  continues(): boolean {
    if (this.#spinMs === 0 || this.#state === 'asleep') return false
    if (this.#state === 'spinning') {
      if (this.#clock.now() < this.#untilMs) return true
      this.#misses++
      if (this.#misses > missesTolerated)
        this.#skips = Math.min(2 ** (this.#misses - missesTolerated), skipsMax)
    } else if (this.#skips === 0) {
      this.#state = 'spinning'
      this.#untilMs = this.#clock.now() + this.#spinMs
      return true
    } else this.#skips--
    this.#state = 'asleep'
    return false
  }
}
