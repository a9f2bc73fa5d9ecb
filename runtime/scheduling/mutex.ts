// A FIFO mutex for asynchronous tasks.

export class Mutex {
  #last: Promise<unknown> = Promise.resolve()

  /** Runs a task after all earlier ones have settled. */
  run<T>(run: () => Promise<T>): Promise<T> {
    const turn = this.#last.then(run)
    this.#last = turn.catch(() => {})
    return turn
  }
}
