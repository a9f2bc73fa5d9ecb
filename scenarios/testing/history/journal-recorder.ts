// A journal wrapper that records requests and responses.
import { crc32 } from 'node:zlib'
import type {
  Append,
  Claim,
  FeedOptions,
  FeedPage,
  Journal,
  JournalHead,
  JournalRecord,
  RecentRecord,
  WakeTime,
} from '../../../runtime/contracts/journal.ts'
import type { Fault } from '../../../runtime/faults/fault.ts'
import type { JournalEvent, JournalHistory, HistoryRecord } from './journal-history.ts'

export class JournalRecorder implements Journal {
  readonly #journal: Journal
  readonly #history: JournalEvent[]
  readonly #wrote: (event: JournalEvent) => void
  #number = 0

  /** @param before the earlier history of a reopened journal @param wrote called for each event */
  constructor(
    journal: Journal,
    before: JournalHistory = [],
    wrote: (event: JournalEvent) => void = () => {},
  ) {
    this.#journal = journal
    this.#wrote = wrote
    this.#history = [...before]
    this.#number = before.length
    if (before.length > 0) this.#write({ type: 'reopened' })
  }

  get history(): JournalHistory {
    return this.#history
  }

  get tip(): number {
    return this.#journal.tip
  }

  get damage(): Journal['damage'] {
    return this.#journal.damage
  }

  get mayLack(): boolean {
    return this.#journal.mayLack === true
  }

  get isOnlyTorn(): boolean {
    return this.#journal.isOnlyTorn === true
  }

  async recover(
    id: string,
    epoch: number | undefined,
    take: (records: readonly JournalRecord[]) => void,
  ): Promise<Claim> {
    const claim = ++this.#number
    this.#write({ type: 'claiming', claim, id })
    const records: HistoryRecord[] = []
    const claimed = await this.#journal.recover(id, epoch, (page) => {
      records.push(...page.map(recordOf))
      take(page)
    })
    this.#write({ type: 'claimed', claim, id, ...claimed, records })
    return claimed
  }

  follow(id: string, epoch: number): Promise<number> {
    this.#write({ type: 'followed', id })
    return this.#journal.follow(id, epoch)
  }

  append(append: Append, done: (fault: Fault | undefined) => void, written?: () => void): void {
    const attempt = ++this.#number
    this.#write({ type: 'attempted', attempt, id: append.id, ...recordOf(append) })
    const answered = (fault: Fault | undefined): void => {
      const how = fault === undefined ? 'safe' : fault.outcome === 'known' ? 'refused' : 'unknown'
      this.#write({ type: 'answered', attempt, how })
      done(fault)
    }
    this.#journal.append(append, answered, written)
  }

  async purge(ids: readonly string[]): Promise<void> {
    await this.#journal.purge?.(ids)
  }

  release(id: string, epoch: number): void {
    this.#journal.release(id, epoch)
  }

  read(id: string, fromSeq: number, countMax: number): Promise<readonly JournalRecord[]> {
    return this.#journal.read(id, fromSeq, countMax)
  }

  find(id: string, tag: string): Promise<JournalRecord | undefined> {
    return this.#journal.find(id, tag)
  }

  feed(from: number, options: FeedOptions): Promise<FeedPage> {
    return this.#journal.feed(from, options)
  }

  endOf(type: string): number {
    return this.#journal.endOf?.(type) ?? Infinity
  }

  recent(type: string, from: number): readonly RecentRecord[] | undefined {
    return this.#journal.recent?.(type, from)
  }

  takeRecent(type: string, from: number, to: number): readonly RecentRecord[] | undefined {
    return this.#journal.takeRecent?.(type, from, to)
  }

  onTip(listener: () => void): () => void {
    return this.#journal.onTip(listener)
  }

  onOwnAppend(listener: (id: string) => void): () => void {
    return this.#journal.onOwnAppend(listener)
  }

  head(id: string): Promise<JournalHead | undefined> {
    return this.#journal.head(id)
  }

  heads(after: string | undefined, countMax: number): Promise<readonly JournalHead[]> {
    return this.#journal.heads(after, countMax)
  }

  wakes(
    untilMs: number,
    countMax: number,
    after?: WakeTime,
    ofAllNodes?: boolean,
  ): Promise<readonly WakeTime[]> {
    return this.#journal.wakes(untilMs, countMax, after, ofAllNodes)
  }

  close(): Promise<void> {
    return this.#journal.close()
  }

  #write(event: JournalEvent): void {
    this.#history.push(event)
    this.#wrote(event)
  }
}

function recordOf({
  seq,
  epoch,
  kind,
  body,
}: Omit<HistoryRecord, 'mark'> & { body: Uint8Array }): HistoryRecord {
  return { seq, epoch, kind, mark: `${body.byteLength}:${crc32(body)}` }
}
