// Keeps a node's latest commits in memory while a live reader polls it, because an entity may delete its records between two polls.
import { numberingSpan } from '../../../runtime/contracts/journal.ts'
import { JournalReader } from './journal-reader.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { Journal, JournalRecord } from '../../../runtime/contracts/journal.ts'

const keptMs = 5_000
const keptBytesMost = 16 * 2 ** 20
const recordOverheadBytes = 256

const byJournal = new WeakMap<Journal, RecentCommits>()

export class RecentCommits {
  /** By `SEQ PATH`. The older generation is dropped whenever the newer one is full or old. */
  #older = new Map<string, JournalRecord>()
  #newer = new Map<string, JournalRecord>()
  #newerBytes = 0
  #newerSinceMs = 0
  #polledMs = 0

  /** Call at each poll. The first write after the polls have ended frees the memory. */
  static of(journal: Journal, clock: Clock): RecentCommits {
    const recent = byJournal.get(journal) ?? new RecentCommits(journal, clock)
    byJournal.set(journal, recent)
    recent.#polledMs = clock.now()
    return recent
  }

  private constructor(journal: Journal, clock: Clock) {
    // The reader's own requests report a failure of the journal.
    const end = (): unknown => byJournal.delete(journal)
    this.#follow(journal, clock).then(end, end)
  }

  /** The commits between `afterSeq` and an acknowledged record. Those of its epoch were acknowledged before it. */
  before({ id, seq, epoch }: JournalRecord, afterSeq: number): JournalRecord[] {
    const records: JournalRecord[] = []
    for (let earlier = seq - 1; earlier > afterSeq; earlier--) {
      const key = `${earlier} ${id}`
      const record = this.#newer.get(key) ?? this.#older.get(key)
      if (record?.epoch !== epoch) break
      records.push(record)
    }
    return records.toReversed()
  }

  async #follow(journal: Journal, clock: Clock): Promise<void> {
    const reader = new JournalReader({ journal, clock }, { from: Math.max(1, journal.tip) })
    for (;;) {
      const page = await reader.page()
      if (page === undefined || clock.now() - this.#polledMs > keptMs) return
      for (const record of page.records) if (record.kind === 'commit') this.#keep(record, clock.now())
    }
  }

  #keep(record: JournalRecord, nowMs: number): void {
    if (nowMs - this.#newerSinceMs > keptMs || this.#newerBytes > keptBytesMost / 2) {
      this.#older = this.#newer
      this.#newer = new Map()
      this.#newerBytes = 0
      this.#newerSinceMs = nowMs
    }
    const seq = record.seq % numberingSpan
    this.#newer.set(`${seq} ${record.id}`, { ...record, seq, body: new Uint8Array(record.body) })
    this.#newerBytes += record.body.byteLength + recordOverheadBytes
  }
}
