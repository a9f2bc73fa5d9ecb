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
  /** The last positions that were added: of all records, and of each type given to `endOf`. */
  #lastPosition = 0
  readonly #lastOfType = new Map<string, number>()

  add({ id, seq, kind, body }: Append, position: number): void {
    this.#lastPosition = position
    if (this.#lastOfType.size === 0) return
    const type = id.slice(0, id.indexOf('/'))
    if (this.#lastOfType.has(type)) this.#lastOfType.set(type, position)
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

  /** See `Journal.endOf`. */
  endOf(type: string, tip: number): number {
    if (!this.#lastOfType.has(type)) this.#lastOfType.set(type, Math.max(this.#lastPosition, tip - 1))
    return (this.#lastOfType.get(type) ?? 0) + 1
  }

  /** See `Journal.recent`. */
  since(type: string, from: number, tip: number): RecentRecord[] | undefined {
    const recent = this.#byType.get(type) ?? { from: this.endOf(type, tip), records: [], bytes: 0 }
    this.#byType.set(type, recent)
    if (from < recent.from) return undefined
    const first = recent.records.findLastIndex(({ position }) => position < from) + 1
    return recent.records.slice(first).filter(({ position }) => position < tip)
  }

  /** Call when an append fails, since its position may be used again. */
  clear(): void {
    this.#byType.clear()
  }
}
