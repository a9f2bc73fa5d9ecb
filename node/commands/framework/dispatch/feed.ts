// A bounded queue that adapts pushed records to an async iterator.

/** Unread records of a streaming command. Further records are dropped and counted. */
export const feedRecordsMax = 10_000

/** Single-consumer. After `end` the buffer is drained; if the consumer stops iterating, the feed ends immediately. */
export class Feed<T> implements AsyncIterable<T> {
  readonly #waiting: T[] = []
  readonly #whenLeft: () => void
  #wake: (() => void) | undefined = undefined
  #isEnded = false
  #dropped = 0

  /** @param whenLeft called once, when iteration ends */
  constructor(whenLeft: () => void = () => {}) {
    this.#whenLeft = whenLeft
  }

  /** Records that were lost because the reader was too slow. */
  get dropped(): number {
    return this.#dropped
  }

  push(record: T): void {
    if (this.#isEnded) return
    if (this.#waiting.length >= feedRecordsMax) this.#dropped++
    else this.#waiting.push(record)
    this.#wake?.()
  }

  end(): void {
    this.#isEnded = true
    this.#wake?.()
  }

  /** Waits for records and takes up to `max`. Returns none once the feed has ended. */
  async take(max: number): Promise<T[]> {
    while (this.#waiting.length === 0 && !this.#isEnded) await this.#next()
    return this.#waiting.splice(0, max)
  }

  /** Takes up to `max` buffered records without waiting. */
  takeNow(max: number): T[] {
    return this.#waiting.splice(0, max)
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<T, void, void> {
    try {
      for (;;) {
        yield* this.#waiting.splice(0)
        if (this.#waiting.length > 0) continue
        if (this.#isEnded) return
        await this.#next()
      }
    } finally {
      this.#isEnded = true
      this.#whenLeft()
    }
  }

  #next(): Promise<void> {
    return new Promise((resolve) => {
      this.#wake = () => {
        this.#wake = undefined
        resolve()
      }
    })
  }
}
