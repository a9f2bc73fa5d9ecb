// Proves with a second reading of a listing that the first has skipped no record.
//
// A record is skipped only if another leaves the pages that were already read. That other record is then in the first
// reading and not in the second. The exception is one that both came and left during the first reading; its arrival
// repeats a record at the start of a page, which `ShiftDetector` notices.
import { hash } from 'node:crypto'

/** The records of one reading, in their order. A listing can have millions, so each is kept as one number. */
export class ListedRecords {
  readonly #hashes: number[] = []

  get size(): number {
    return this.#hashes.length
  }

  /** @param identity the record's id, or the whole record if it has none */
  add(identity: unknown): void {
    this.#hashes.push(hash('sha1', JSON.stringify(identity), 'buffer').readUIntLE(0, 6))
  }

  /** @param newAreFirst whether records may only have been added before all of these */
  remainIn(later: ListedRecords, newAreFirst: boolean): boolean {
    const candidates = newAreFirst ? later.#hashes.slice(-this.size) : later.#hashes
    const wanted = Float64Array.from(this.#hashes).toSorted()
    let found = 0
    for (const one of Float64Array.from(candidates).toSorted()) if (one === wanted[found]) found++
    return found === wanted.length
  }
}
