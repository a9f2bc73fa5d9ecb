// Keeps the last records of some types in memory, for readers that follow the journal closely.
import type { Append, RecentRecord } from '../../runtime/contracts/journal.ts'

/** For each type. When either is exceeded, the older half goes. */
const kept = { records: 1_000, bytes: 524_288 }
const bodyBytesMost = 8_192

interface Recent {
  /** It has all of the type's records from this position on. */
  from: number
  records: RecentRecord[]
  bytes: number
}

export class RecentRecords {
  readonly #byType = new Map<string, Recent>()

  add(type: string, { id, seq, kind, body }: Append, position: number): void {
    const recent = this.#byType.get(type)
    if (recent === undefined) return
    const isKept = body.byteLength <= bodyBytesMost
    recent.records.push({ id, seq, kind, position, body: isKept ? new Uint8Array(body) : null })
    if (isKept) recent.bytes += body.byteLength
    if (recent.records.length <= kept.records && recent.bytes <= kept.bytes) return
    for (const dropped of recent.records.splice(0, recent.records.length / 2)) {
      recent.bytes -= dropped.body?.byteLength ?? 0
      recent.from = dropped.position + 1
    }
  }

  /** @param end a position after all of the type's records so far */
  between(type: string, from: number, to: number, end: number): RecentRecord[] | undefined {
    const recent = this.#byType.get(type) ?? { from: end, records: [], bytes: 0 }
    this.#byType.set(type, recent)
    if (from < recent.from) return undefined
    const first = recent.records.findLastIndex(({ position }) => position < from) + 1
    return recent.records.slice(first).filter(({ position }) => position < to)
  }

  /** Call when an append fails, since its position may be used again. */
  clear(): void {
    this.#byType.clear()
  }
}
