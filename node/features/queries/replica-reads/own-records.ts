// An owner's memory follows its own disk, so a read of it may see records that the mirrors do not have yet.
import type { MirroredJournal } from '../../../cluster/mirrors/mirrored-journal.ts'
import type { UncommittedRecord } from '../../../cluster/mirrors/uncommitted-records.ts'

export class OwnRecords {
  readonly #journal: MirroredJournal
  readonly #overdue = new WeakSet<UncommittedRecord>()

  constructor(journal: MirroredJournal) {
    this.#journal = journal
  }

  /** The uncommitted records of some or all entities that a read may have seen by now. */
  visible(type: string, paths: readonly string[] | undefined): UncommittedRecord[] {
    const found: UncommittedRecord[] = []
    for (const record of this.#journal.uncommitted.of(type)) {
      const { id, seq, from } = record
      if (from >= this.#journal.tip || paths?.includes(id) === false) continue
      const recent = this.#journal.recent(type, from)
      if (recent?.some((one) => one.id === id && one.seq === seq) !== false) found.push(record)
    }
    return found
  }

  /** Call in the same turn as `visible`. @returns false if an append has failed */
  committed(records: readonly UncommittedRecord[]): Promise<boolean> {
    return this.#journal.settled(records.map(({ id }) => id))
  }

  markOverdue(records: readonly UncommittedRecord[]): void {
    for (const record of records) this.#overdue.add(record)
  }

  hasOverdue(type: string, paths: readonly string[] | undefined): boolean {
    for (const record of this.#journal.uncommitted.of(type))
      if (this.#overdue.has(record) && paths?.includes(record.id) !== false) return true
    return false
  }
}
