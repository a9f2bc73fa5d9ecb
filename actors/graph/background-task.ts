// Runs work after the current transaction, one run at a time, and merges requests that arrive meanwhile.
import { setImmediate as nextTurn } from 'node:timers/promises'

export class BackgroundTask {
  readonly #work: () => unknown
  readonly #onError: (error: unknown) => void
  #running: Promise<void> | undefined
  #isRequested = false
  #isStopped = false

  constructor(work: () => unknown, onError: (error: unknown) => void) {
    this.#work = work
    this.#onError = onError
  }

  request(): void {
    this.#isRequested = true
    this.#running ??= this.#run()
  }

  /** Waits for the current run and prevents further ones. */
  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#running
  }

  async #run(): Promise<void> {
    while (this.#isRequested) {
      await nextTurn()
      this.#isRequested = false
      try {
        if (!this.#isStopped) await this.#work()
      } catch (error) {
        if (!this.#isStopped) this.#onError(error)
      }
    }
    this.#running = undefined
  }
}
