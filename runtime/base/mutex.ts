// A FIFO mutex for asynchronous tasks.

/** Runs asynchronous tasks one at a time, in order. It is not reentrant. */
export class Mutex {
  #last: Promise<unknown> = Promise.resolve()

  /** Runs a task after all earlier ones have settled. */
  run<T>(run: () => T | Promise<T>): Promise<T> {
    const turn = this.#last.then(run)
    this.#last = turn.catch(() => {})
    return turn
  }

  /** Resolves when the tasks given so far have settled. @internal */
  async idle(): Promise<void> {
    await this.#last
  }
}
