// An LRU page cache of existing records, used by the importer to detect duplicates.
import type { Journal, JournalRecord } from '../../../runtime/contracts/journal.ts'

/** Records of one actor that are read at once. */
const pageRecordsMax = 64
/** Cache capacity, including estimated per-record overhead. */
export const knownBytesMax = 67_108_864
const recordBytes = 256

interface Page {
  readonly records: readonly JournalRecord[]
  readonly bytes: number
  /** This is the actor's last page. */
  readonly isLast: boolean
}

export class RecordCache {
  readonly #journal: Journal
  /** Least recently used first. */
  readonly #pages = new Map<string, Page>()
  #bytes = 0

  constructor(journal: Journal) {
    this.#journal = journal
  }

  /** All records with this sequence number and possibly some later ones. */
  async from(id: string, seq: number): Promise<readonly JournalRecord[]> {
    const known = this.#pages.get(id)
    const page = known !== undefined && covers(known, seq) ? known : await this.#read(id, seq)
    this.#pages.delete(id)
    this.#pages.set(id, page)
    const start = page.records.findIndex((record) => record.seq >= seq)
    return start < 0 ? [] : page.records.slice(start, start + 3)
  }

  forget(id: string): void {
    this.#bytes -= this.#pages.get(id)?.bytes ?? 0
    this.#pages.delete(id)
  }

  async #read(id: string, seq: number): Promise<Page> {
    const records = await this.#journal.read(id, seq, pageRecordsMax)
    const bytes = records.reduce((sum, { body }) => sum + body.byteLength + recordBytes, recordBytes)
    this.forget(id)
    this.#bytes += bytes
    for (const oldest of this.#pages.keys()) {
      if (this.#bytes <= knownBytesMax) break
      this.forget(oldest)
    }
    return { records, bytes, isLast: records.length < pageRecordsMax }
  }
}

/** Whether a page has all records of `seq`; those of its last number may continue on the next page. */
function covers({ records, isLast }: Page, seq: number): boolean {
  const [first, last] = [records[0], records.at(-1)]
  if (first === undefined || last === undefined || first.seq > seq) return false
  return isLast || seq < last.seq
}
