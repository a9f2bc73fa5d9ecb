// Limits how many handlers run at once, and searches for the lowest limit that costs no throughput.

const limitFloor = 4
const windowFloorMs = 500
const stallFloorMs = 2_000
/** Windows for which a limit is kept after a lower one has cost throughput. */
const restWindows = 30

export class ConcurrencyLimiter {
  #limit = Infinity
  #running = 0
  readonly #waiting: (() => void)[] = []
  /** It counts only the handlers that started within it, and so under the current limit. */
  #window = { startMs: Number.NaN, succeeded: 0, finished: 0, busyMs: 0, peak: 0 }
  #lastRelease = { atMs: 0, tookMs: 0 }
  /** The limit and throughput before the last reduction. */
  #before: { readonly limit: number; readonly throughput: number } | undefined
  #rest = 0
  /** While concurrency rises, the first handlers to finish are faster than the others, so that window is ignored. */
  #isRising = true

  /** Undefined if the handler may run at once. Waiting handlers run in order of arrival. */
  acquire(): Promise<void> | undefined {
    if (this.#running >= this.#limit) return new Promise((resolve) => void this.#waiting.push(resolve))
    this.#window.peak = Math.max(this.#window.peak, ++this.#running)
    return undefined
  }

  release(hasSucceeded: boolean, startMs: number, nowMs: number): void {
    this.#running--
    this.#lastRelease = { atMs: nowMs, tookMs: nowMs - startMs }
    if (startMs >= this.#window.startMs) {
      this.#window.finished++
      this.#window.succeeded += Number(hasSucceeded)
      this.#window.busyMs += nowMs - startMs
    }
    this.#admit()
  }

  /** Call it several times per second. */
  adapt(nowMs: number): void {
    const { startMs, succeeded, finished, busyMs, peak } = this.#window
    const concurrency = Math.min(peak, this.#limit)
    const stallMs = Math.max(stallFloorMs, 3 * this.#lastRelease.tookMs)
    if (this.#waiting.length > 0 && nowMs - this.#lastRelease.atMs > stallMs) {
      // The running handlers may be waiting for those that are held back.
      this.#limit = Infinity
      this.#before = undefined
      this.#rest = restWindows
    } else if (!Number.isNaN(startMs)) {
      if (nowMs - startMs < windowFloorMs || finished < Math.max(1, concurrency / 2)) return
      // Little's law is steadier than counting completions, which come in waves.
      this.#choose(concurrency, (concurrency * succeeded) / Math.max(1, busyMs))
    }
    this.#window = { startMs: nowMs, succeeded: 0, finished: 0, busyMs: 0, peak: this.#running }
    this.#admit()
  }

  /** Lets every handler run. */
  close(): void {
    this.#limit = Infinity
    this.#admit()
  }

  #choose(concurrency: number, throughput: number): void {
    const [before, isLimiting] = [this.#before, this.#waiting.length > 0]
    this.#before = undefined
    if (this.#isRising) this.#isRising = false
    else if (before !== undefined && isLimiting && throughput < 0.85 * before.throughput) {
      this.#limit = before.limit
      this.#rest = restWindows
    } else if (this.#rest > 0) {
      // A rest ends with a higher limit, in case the dependency has recovered.
      this.#isRising = --this.#rest === 0 && isLimiting
      if (this.#isRising) this.#limit *= 2
    } else if (concurrency >= 2 * limitFloor) {
      this.#before = { limit: this.#limit, throughput }
      this.#limit = Math.floor(concurrency / 2)
    } else this.#rest = restWindows
  }

  #admit(): void {
    while (this.#running < this.#limit && this.#waiting.length > 0) {
      this.#window.peak = Math.max(this.#window.peak, ++this.#running)
      this.#waiting.shift()?.()
    }
  }
}
