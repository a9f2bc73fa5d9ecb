// A filter of a busy actor's archived idempotency keys, which spares a new key the lookup in the journal.
import { BloomFilter } from '../../base/bloom-filter.ts'

export class KeyFilter {
  /** Set once it has all archived keys. */
  isComplete = false
  readonly #filter = new BloomFilter()

  /** From then on, each new key is looked up. */
  get isFull(): boolean {
    return this.#filter.isFull
  }

  add(id: string): void {
    this.#filter.add(...hashesOf(id))
  }

  lacks(id: string): boolean {
    return this.isComplete && this.#filter.lacks(...hashesOf(id))
  }
}

/** An id is a digest, so its bytes serve as hashes. */
function hashesOf(id: string): [number, number] {
  const bytes = Buffer.from(id, 'base64url')
  return [bytes.readInt32LE(0), bytes.readInt32LE(4)]
}
