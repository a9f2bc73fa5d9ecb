// The records that this node has appended as an owner, and that have neither been acknowledged nor failed yet.
import type { Append } from '../../../../runtime/contracts/journal.ts'

export interface UncommittedRecord extends Pick<Append, 'id' | 'seq'> {
  /** Its position in the local journal is not below this. */
  readonly from: number
}

export const noRecords: ReadonlySet<UncommittedRecord> = new Set()

export class UncommittedRecords {
  /** By the first segment of their paths, which is an entity's type. */
  readonly #byType = new Map<string, Set<UncommittedRecord>>()

  /** @returns a function to call when the append has ended */
  add({ id, seq }: Append, from: number): () => void {
    const type = typeIn(id)
    const record = { id, seq, from }
    const records = this.#byType.get(type) ?? new Set<UncommittedRecord>()
    if (records.add(record).size === 1) this.#byType.set(type, records)
    return () => {
      if (records.delete(record) && records.size === 0) this.#byType.delete(type)
    }
  }

  of(type: string): ReadonlySet<UncommittedRecord> {
    return this.#byType.get(type) ?? noRecords
  }

  ids(): string[] {
    return [...this.#byType.values()].flatMap((records) => Array.from(records, ({ id }) => id))
  }
}

/** The first segment of a stream's path. */
export function typeIn(id: string): string {
  return id.slice(0, Math.max(0, id.indexOf('/')))
}
