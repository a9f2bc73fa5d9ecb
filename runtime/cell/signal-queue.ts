// FIFO queue of signals, which take priority over messages.

/** Dequeues in O(1), since a watcher can receive 100,000 exits at once. */
export class SignalQueue<S> {
  #signals: (S | undefined)[] = []
  #head = 0

  get isEmpty(): boolean {
    return this.#head === this.#signals.length
  }

  push(signal: S): void {
    this.#signals.push(signal)
  }

  shift(): S | undefined {
    const signal = this.#signals[this.#head]
    if (signal === undefined) return undefined
    this.#signals[this.#head] = undefined
    this.#head++
    return signal
  }

  /** Returns a copy of the queued signals. */
  list(): S[] {
    return this.#signals.slice(this.#head).filter((signal) => signal !== undefined)
  }

  /** Removes all matching signals. */
  remove(isUnwanted: (signal: S) => boolean): void {
    this.#signals = this.#signals.filter((signal) => signal !== undefined && !isUnwanted(signal))
    this.#head = 0
  }
}
