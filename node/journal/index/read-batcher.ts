// Lets the reads that wait for the index's lock share one turn, and two lookups in the table. Otherwise a copy or an
// index build pays a round trip to the thread pool for each actor, and activations queue behind all of those.
import type { IndexLock } from './index-lock.ts'
import type { RecordIndex } from './record-index.ts'

/** Also bounds the states that are in memory at once. */
const readsMax = 64

interface Read {
  readonly id: string
  readonly needs: 'head' | 'records'
  /** Never rejects. */
  run(): Promise<void>
}

export class ReadBatcher {
  readonly #gate: IndexLock
  readonly #index: RecordIndex
  /** The batch that still waits for the lock. */
  #next: { readonly reads: Read[]; readonly done: Promise<void> } | undefined = undefined

  constructor(gate: IndexLock, index: RecordIndex) {
    this.#gate = gate
    this.#index = index
  }

  /** Runs a task under the lock, like `IndexLock.run`. */
  run<T>(id: string, needs: Read['needs'], task: () => Promise<T>): Promise<T> {
    if (this.#next === undefined || this.#next.reads.length >= readsMax) {
      const reads: Read[] = []
      this.#next = { reads, done: this.#gate.run(() => this.#runAll(reads)) }
    }
    const { promise, resolve, reject } = Promise.withResolvers<T>()
    this.#next.reads.push({ id, needs, run: () => this.#gate.watch(task()).then(resolve, reject) })
    this.#next.done.catch(reject)
    return promise
  }

  async #runAll(reads: readonly Read[]): Promise<void> {
    // A free lock must still let the other reads of this turn join.
    await Promise.resolve()
    if (this.#next?.reads === reads) this.#next = undefined
    // After a failure, each read looks up its own values, and so only a damaged actor's read fails.
    if (reads.length > 1) await this.#index.prefetch(reads).catch(() => undefined)
    for (const { run } of reads) await run()
    this.#index.dropPrefetched()
  }
}
