// A worker pool that runs seeds in parallel.
import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import type { SeedResult, SeedOptions } from './seed-run.ts'

const program = new URL('seed-worker.ts', import.meta.url)
/** Runs allocate heavily; a small young generation would retain much short-lived garbage. */
const resourceLimits = { maxYoungGenerationSizeMb: 192 }

export class SeedPool implements AsyncDisposable {
  readonly #workers: readonly Worker[]

  constructor(options: SeedOptions, cores: number) {
    this.#workers = Array.from(
      { length: cores },
      () => new Worker(program, { workerData: options, resourceLimits }),
    )
  }

  /** @param found called as each seed completes @throws {Error} if a worker fails */
  async run(seeds: Iterable<number>, found: (one: SeedResult) => void): Promise<void> {
    // The shared iterator is the work queue.
    const left = seeds[Symbol.iterator]()
    const work = async (worker: Worker): Promise<void> => {
      for (let next = left.next(); next.done !== true; next = left.next()) {
        // Worker ports have no target origin.
        // oxlint-disable-next-line unicorn/require-post-message-target-origin
        worker.postMessage(next.value)
        const [one] = (await once(worker, 'message')) as [SeedResult]
        found(one)
      }
    }
    await Promise.all(this.#workers.map(work))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#workers.map((worker) => worker.terminate()))
  }
}
