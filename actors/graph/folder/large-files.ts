// Reads and writes large files between the passes over a folder, one at a time, so that notes do not wait for them.
import { Mutex } from 'troupe'

export const largeFileBytes = 8_388_608

export class LargeFiles {
  readonly #jobs = new Map<string, { result: Promise<unknown>; endedInPass?: number }>()
  readonly #mutex = new Mutex()
  readonly #onEnd: () => void
  #pass = 0

  constructor(onEnd: () => void) {
    this.#onEnd = onEnd
  }

  get isBusy(): boolean {
    return this.#jobs.size > 0
  }

  /** Starts the work. Returns undefined until it has ended, and then its result, once. */
  poll<T>(key: string, work: () => Promise<T>): Promise<T> | undefined {
    const job = this.#jobs.get(key)
    if (job === undefined) {
      const result = this.#mutex.run(work)
      const end = (): void => {
        this.#jobs.set(key, { result, endedInPass: this.#pass })
        this.#onEnd()
      }
      this.#jobs.set(key, { result })
      result.then(end, end)
    }
    if (job?.endedInPass === undefined) return undefined
    this.#jobs.delete(key)
    return job.result as Promise<T>
  }

  startPass(): void {
    this.#pass++
  }

  /** Drops the results that a whole pass did not ask for. A pass that ends early must not call it. */
  dropUnclaimed(): void {
    for (const [key, { endedInPass = Infinity }] of this.#jobs)
      if (endedInPass < this.#pass) this.#jobs.delete(key)
  }

  async ended(): Promise<void> {
    await Promise.allSettled(this.#jobs.values().map(({ result }) => result))
  }
}
