// A worker pool that runs seeds in parallel.
import { once } from 'node:events'
import { MessageChannel, Worker } from 'node:worker_threads'
import type { MessagePort } from 'node:worker_threads'
import type { SeedResult, SeedOptions } from './seed-run.ts'

const program = new URL('seed-worker.ts', import.meta.url)
/** Runs allocate heavily; a small young generation would retain much short-lived garbage. */
const resourceLimits = { maxYoungGenerationSizeMb: 192 }

interface SeedWorker {
  readonly worker: Worker
  readonly port: MessagePort
}

function startWorker(options: SeedOptions): SeedWorker {
  // Under `--watch`, Node.js posts its own messages to `parentPort`, so the thread gets a private channel.
  const { port1: port, port2: workerPort } = new MessageChannel()
  const workerData = { options, port: workerPort }
  const worker = new Worker(program, { workerData, transferList: [workerPort], resourceLimits })
  // This rejects the wait for the next result.
  worker.on('error', (error) => port.emit('error', error))
  return { worker, port }
}

export class SeedPool implements AsyncDisposable {
  readonly #workers: readonly SeedWorker[]

  constructor(options: SeedOptions, cores: number) {
    this.#workers = Array.from({ length: cores }, () => startWorker(options))
  }

  /** @param found called as each seed completes @throws {Error} if a worker fails */
  async run(seeds: Iterable<number>, found: (one: SeedResult) => void): Promise<void> {
    // The shared iterator is the work queue.
    const left = seeds[Symbol.iterator]()
    const work = async ({ port }: SeedWorker): Promise<void> => {
      for (let next = left.next(); next.done !== true; next = left.next()) {
        port.postMessage(next.value, [])
        const [one] = (await once(port, 'message')) as [SeedResult]
        found(one)
      }
    }
    await Promise.all(this.#workers.map(work))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#workers.map(({ worker }) => worker.terminate()))
  }
}
