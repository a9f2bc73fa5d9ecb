// Keeps the last records of some types in memory, for readers that follow the journal closely.
import type { Append, RecentRecord } from '../../runtime/contracts/journal.ts'

/** For each type. When either is exceeded, the older half goes. */
const kept = { records: 1_000, bytes: 524_288 }
const bodyBytesMost = 8_192
/** For each type. An index that is further behind reads the log. */
const untakenRecordsMost = 20_000

interface Recent {
  /** It has all of the type's records from this position on. */
  from: number
  records: RecentRecord[]
  bytes: number
  /** The type's records from a position up to `from`, without bodies. Undefined until `take` is called. */
  untaken: { from: number; readonly records: RecentRecord[] } | undefined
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
    if (recent.records.length > kept.records || recent.bytes > kept.bytes) dropOlderHalf(recent)
  }

  /** See `Journal.endOf`. */
  endOf(type: string, tip: number): number {
    if (!this.#lastOfType.has(type)) this.#lastOfType.set(type, Math.max(this.#lastPosition, tip - 1))
    return (this.#lastOfType.get(type) ?? 0) + 1
  }

  /** See `Journal.recent`. */
  since(type: string, from: number, tip: number): RecentRecord[] | undefined {
    const recent = this.#recentOf(type, tip)
    return from < recent.from ? undefined : between(recent.records, from, tip)
  }

  /** See `Journal.takeRecent`. */
  take(type: string, { from, to }: { from: number; to: number }, tip: number): RecentRecord[] | undefined {
    const recent = this.#recentOf(type, tip)
    const untaken = (recent.untaken ??= { from: recent.from, records: [] })
    if (from < Math.min(untaken.from, recent.from)) return undefined
    const end = Math.min(to, tip)
    const passed = untaken.records.splice(0, countBefore(untaken.records, end))
    untaken.from = Math.max(untaken.from, end)
    return [...between(passed, from, end), ...between(recent.records, from, end)]
  }

  /** Call when an append fails, since its position may be used again. */
  clear(): void {
    this.#byType.clear()
  }

  #recentOf(type: string, tip: number): Recent {
    let recent = this.#byType.get(type)
    if (recent === undefined) {
      recent = { from: this.endOf(type, tip), records: [], bytes: 0, untaken: undefined }
      this.#byType.set(type, recent)
    }
    return recent
  }
}

function dropOlderHalf(recent: Recent): void {
  const { records, untaken } = recent
  for (const { id, seq, kind, position, body } of records.splice(0, records.length / 2)) {
    recent.bytes -= body?.byteLength ?? 0
    recent.from = position + 1
    if (untaken !== undefined && position >= untaken.from)
      untaken.records.push({ id, seq, kind, position, body: null })
  }
  if (untaken !== undefined && untaken.records.length > untakenRecordsMost) recent.untaken = undefined
}

function between(records: readonly RecentRecord[], from: number, to: number): RecentRecord[] {
  return records.slice(countBefore(records, from), countBefore(records, to))
}

/** Searches from the end, where most readers are. */
function countBefore(records: readonly RecentRecord[], end: number): number {
  return records.findLastIndex(({ position }) => position < end) + 1
}
