// Reads the records that any node has committed since the last read, with one statement that waits for no writer.
//
// Positions commit out of order, so each read remembers the missing positions below the highest that it saw, and looks
// at them again. A gap is forgotten by the first read that begins after the journal's safe tip has passed it. A record
// that is deleted before it is read has been replaced by a later one of the same entity, which is read instead.
import { changesPerCheck, decodedRecordBytes } from '../../features/queries/index.ts'
import type { Journal } from '../../../runtime/contracts/journal.ts'
import type { ChangedRecord, RecordTail } from '../../features/queries/index.ts'
import type { Database } from './database.ts'

/** Scanning more costs more than refilling the caches. */
const positionsAtOnce = 20_000
const tipRefreshMs = 250

/** No record can still appear below its tip. */
export type SafeTip = Pick<Journal, 'tip' | 'refreshTip'>

export class PostgresRecordTail implements RecordTail {
  readonly #database: Database
  readonly #journal: SafeTip
  #from: number
  #gaps: readonly number[] = []
  #tipRefreshedMs = 0

  constructor(database: Database, journal: SafeTip) {
    this.#database = database
    this.#journal = journal
    this.#from = journal.tip
  }

  async read(types: readonly string[]): Promise<readonly ChangedRecord[] | 'skipped'> {
    const database = this.#database
    const rows = await database.query<ChangedRecord & { gaps: number[] | null }>(
      `select * from ${database.schema}.record_tail($1, $2, $3, $4, ${positionsAtOnce}, ${changesPerCheck + 1}, ${decodedRecordBytes})`,
      [this.#from, `{${this.#gaps.join()}}`, this.#journal.tip, types],
      { lane: 'check' },
    )
    const summary = rows.pop()
    if (summary === undefined) return rows
    if (summary.gaps === null) {
      await this.#journal.refreshTip?.()
      this.#from = this.#journal.tip
      this.#gaps = []
      return 'skipped'
    }
    if (summary.seq > this.#from) database.continuity.saw({ position: summary.seq - 1 })
    this.#from = summary.seq
    this.#gaps = summary.gaps
    if (this.#gaps.length > 0) this.#refreshTipSoon()
    return rows
  }

  #refreshTipSoon(): void {
    if (performance.now() - this.#tipRefreshedMs < tipRefreshMs) return
    this.#tipRefreshedMs = performance.now()
    // `Database` logs failures.
    this.#journal.refreshTip?.().catch(() => undefined)
  }
}
