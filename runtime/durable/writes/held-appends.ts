// Collects appends that must not reach the journal before some other writes are durable.
import { Fault } from '../../faults/fault.ts'
import type { Append, Journal } from '../../contracts/journal.ts'

type Done = (fault: Fault | undefined) => void

export class HeldAppends {
  /** Why one of the awaited writes has failed. */
  failure: Fault | undefined = undefined
  readonly #appends: (readonly [Append, Done])[] = []
  #writes = 0

  get size(): number {
    return this.#appends.length
  }

  get isWaiting(): boolean {
    return this.#writes > 0
  }

  async waitFor(write: Promise<void>): Promise<void> {
    this.#writes++
    try {
      await write
    } catch (error) {
      this.failure ??= Fault.wrap(error, 'journal-failed', 'Cannot store what a record depends on')
    }
    this.#writes--
  }

  append(append: Append, done: Done): void {
    // The codec reuses the memory of a body.
    this.#appends.push([{ ...append, body: new Uint8Array(append.body) }, done])
  }

  /** Passes them on in their order, or fails them without storing any. */
  release(journal: Journal, failure: Fault | undefined): void {
    for (const [append, done] of this.#appends)
      if (failure === undefined) journal.append(append, done)
      else done(failure)
  }
}
