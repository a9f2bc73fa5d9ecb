// An owner's memory follows its own disk, so a read of it may see records that the mirrors do not have yet.
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { MirroredJournal } from '../../../cluster/mirrors/mirrored-journal.ts'
import type { CommitReads, UncommittedRecord } from '../../../cluster/mirrors/commit-status/commit-reads.ts'

export class OwnRecords {
  readonly #journal: MirroredJournal
  readonly #reads: CommitReads
  /** When a read first met each record. */
  readonly #seenMs = new WeakMap<UncommittedRecord, number>()

  constructor(journal: MirroredJournal, reads: CommitReads) {
    this.#reads = reads
    this.#journal = journal
  }

  /** The uncommitted records of some or all entities that a read may have seen, if it has seen none from `end` on. */
  visible(
    type: string,
    paths: readonly string[] | undefined,
    end: number = this.#journal.tip,
  ): UncommittedRecord[] {
    const found: UncommittedRecord[] = []
    for (const record of this.#reads.inFlight(type)) {
      const { id, seq, from } = record
      if (from >= end || paths?.includes(id) === false) continue
      const recent = this.#journal.recent(type, from)
      if (recent?.some((one) => one.id === id && one.seq === seq && one.position < end) !== false)
        found.push(record)
    }
    return found
  }

  /** Call in the same turn as `visible`. @returns false if an append has failed */
  committed(records: readonly UncommittedRecord[]): Promise<boolean> {
    return this.#journal.settled(records.map(({ id }) => id))
  }

  /** How long reads have known of the oldest uncommitted record of some or all entities. */
  ageMs(type: string, paths: readonly string[] | undefined, clock: Clock): number {
    let ageMs = 0
    for (const record of this.#reads.inFlight(type)) {
      const seenMs = this.#seenMs.get(record)
      if (seenMs === undefined) this.#seenMs.set(record, clock.now())
      else if (paths?.includes(record.id) !== false) ageMs = Math.max(ageMs, clock.now() - seenMs)
    }
    return ageMs
  }
}
