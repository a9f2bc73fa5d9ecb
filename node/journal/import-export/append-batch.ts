// Appends records of many actors in batches during an import.
import { pause } from '../../../runtime/time/pause.ts'
import type { Fault } from '../../../runtime/faults/fault.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { Append, Journal } from '../../../runtime/contracts/journal.ts'

/** Maximum records per batch. */
export const batchRecordsMax = 1_024
/** Bytes of the bodies in one batch; the last record may go beyond. */
export const batchBytesMax = 8_388_608

/** Retry delay for a busy journal; with `pausesMax`, ten seconds without progress. */
const pauseMs = 10
const pausesMax = 1_000

export class AppendBatch {
  readonly #journal: Journal
  readonly #clock: Clock
  #appends: Append[] = []
  readonly #ids = new Set<string>()
  #bytes = 0

  constructor(journal: Journal, clock: Clock) {
    this.#journal = journal
    this.#clock = clock
  }

  get isFull(): boolean {
    return this.#appends.length >= batchRecordsMax || this.#bytes >= batchBytesMax
  }

  /** Whether a record of that actor waits in it. */
  has(id: string): boolean {
    return this.#ids.has(id)
  }

  add(append: Append): void {
    this.#appends.push(append)
    this.#ids.add(append.id)
    this.#bytes += append.body.byteLength
  }

  /**
   * Waits until all records are durable, retrying on `journal-busy`.
   * @throws {Fault} the first other fault
   */
  async flush(): Promise<void> {
    let left = this.#appends
    this.#appends = []
    this.#bytes = 0
    this.#ids.clear()
    for (let pauses = 0; left.length > 0; pauses++) {
      const faults = await this.#appendAll(left)
      const refused = left.filter((append) => faults.has(append))
      const [first] = refused
      const fault = first === undefined ? undefined : faults.get(first)
      if (fault === undefined) return
      // After `journal-busy`, later records of the same actor fail as conflicts and are retried too.
      if (fault.code !== 'journal-busy' || pauses === pausesMax) throw fault
      if (refused.length < left.length) pauses = 0
      left = refused
      await pause(this.#clock, pauseMs)
    }
  }

  /** Those that were refused, and why. */
  async #appendAll(appends: readonly Append[]): Promise<Map<Append, Fault>> {
    const faults = new Map<Append, Fault>()
    const ends = appends.map(
      (append) =>
        new Promise<void>((resolve) => {
          this.#journal.append(append, (fault) => {
            if (fault !== undefined) faults.set(append, fault)
            resolve()
          })
        }),
    )
    await Promise.all(ends)
    return faults
  }
}
