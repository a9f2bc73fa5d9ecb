// A journal that all nodes of a cluster share in PostgreSQL.
import { recordsAtOnceMax } from '../../../runtime/contracts/journal.ts'
import { Fault } from '../../../runtime/fault.ts'
import { invariant } from '../../../runtime/invariant.ts'
import { closed, describeRecord } from '../../journal/append-faults.ts'
import { checkpointPrefix } from '../../projections/event-filter.ts'
import { FeedTip } from './feed-tip.ts'
import { escapeTag, headColumns, headOf, recordColumns, recordOf } from './rows.ts'
import { claimRejected, JournalWriter } from './writer.ts'
import type {
  Append,
  Claim,
  FeedOptions,
  FeedPage,
  Journal,
  JournalHead,
  JournalRecord,
  WakeTime,
} from '../../../runtime/contracts/journal.ts'
import type { Database } from '../database.ts'
import type { HeadRow, RecordRow } from './rows.ts'

const recoveryPageRecords = 1_000
const pageBytes = 8_388_608
/** An operator's query fails during an outage, whereas actors and projections wait. */
const lookupOptions = { retryMs: 10_000 }

type Take = (records: readonly JournalRecord[]) => void

/** This node's part of the cluster. */
export interface JournalScope {
  /** 0 while it is not a member. */
  member(): number
  shards(): readonly number[]
}

export class PostgresJournal implements Journal {
  readonly isShared = true
  /** Undefined outside a cluster, where it sees all timers and may claim any actor. */
  scope: JournalScope | undefined
  readonly #database: Database
  readonly #schema: string
  readonly #tip: FeedTip
  readonly #writer: JournalWriter
  #isClosed = false

  /** Closing the journal closes the database. */
  constructor(database: Database) {
    this.#database = database
    this.#schema = database.schema
    this.#tip = new FeedTip(database)
    this.#writer = new JournalWriter(database, (result) => this.#tip.committed(result))
  }

  get tip(): number {
    return this.#tip.position
  }

  refreshTip(): Promise<void> {
    return this.#tip.refresh()
  }

  onTip(listener: () => void): () => void {
    return this.#tip.subscribe(listener)
  }

  /** Makes the reminder poller read the timers of this node's new shards. */
  shardsChanged(): void {
    this.#tip.notify()
  }

  async recover(id: string, epoch: number | undefined, take: Take): Promise<Claim> {
    this.#checkOpen(`recover "${id}"`)
    const member = id.startsWith(checkpointPrefix) ? undefined : this.scope?.member()
    if (member === 0) throw claimRejected(id)
    const head = await this.#writer.claim({ id, epoch, member })
    try {
      await this.#replay(head, take)
    } catch (error) {
      this.release(id, head.epoch)
      throw error
    }
    return { epoch: head.epoch, seq: head.seq }
  }

  follow(): Promise<number> {
    invariant(false, 'A shared journal has no mirrors')
  }

  append(append: Append, done: (fault: Fault | undefined) => void): void {
    this.#writer.append(append, done, this.#isClosed ? closed(`append ${describeRecord(append)}`) : undefined)
  }

  release(id: string, epoch: number): void {
    if (!this.#isClosed) this.#writer.release(id, epoch)
  }

  async read(id: string, fromSeq: number, countMax: number): Promise<readonly JournalRecord[]> {
    this.#checkOpen(`read the records of "${id}"`)
    const rows = await this.#database.query<RecordRow>(
      `select ${recordColumns} from ${this.#schema}.records
      where id = $1 and seq >= (select greatest(first_seq, $2) from ${this.#schema}.heads where id = $1)
      order by seq, position limit $3`,
      [id, fromSeq, limitOf(countMax)],
    )
    return rows.map(recordOf)
  }

  async feed(from: number, { countMax, tags }: FeedOptions): Promise<FeedPage> {
    this.#checkOpen('read the journal')
    if (from >= this.tip) await this.refreshTip()
    const { tip } = this
    if (from >= tip || countMax < 1) return { records: [], next: from }
    const end = tags === undefined ? tip : Math.min(tip, from + recordsAtOnceMax)
    const records = await this.#readPage(
      {
        where: 'position >= $1 and position < $2 and ($3::text[] is null or tags ?| $3)',
        order: 'position',
        countMax,
      },
      [from, end, tags?.map(escapeTag)],
    )
    const last = records.at(-1)
    return { records, next: last === undefined ? end : last.position + 1 }
  }

  async head(id: string): Promise<JournalHead | undefined> {
    const [head] = await this.#readHeads('id = $1', id, 1)
    return head
  }

  heads(after: string | undefined, countMax: number): Promise<readonly JournalHead[]> {
    return this.#readHeads('id > $1', after ?? '', countMax)
  }

  async wakes(untilMs: number, countMax: number, after?: WakeTime): Promise<readonly WakeTime[]> {
    this.#checkOpen('read due wake times')
    const shards = this.scope?.shards()
    if (shards?.length === 0) return []
    return await this.#database.query<WakeTime>(
      `select id, wake_ms as "wakeMs" from ${this.#schema}.heads
      where wake_ms < 'Infinity' and wake_ms <= $1 and (wake_ms, id) > ($2, $3)
        and ($4::integer[] is null or shard = any ($4))
      order by wake_ms, id limit $5`,
      [untilMs, after?.wakeMs ?? -Infinity, after?.id ?? '', shards, limitOf(countMax)],
    )
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#database.isRetrying = false
    this.#tip.close()
    await this.#writer.drained()
    await this.#database.close()
  }

  /** Reads the last record of each sequence number, which at the first one is the snapshot, if there is any. */
  async #replay(head: HeadRow, take: Take): Promise<void> {
    const { id, seq, snapshotSeq, endSeq, firstSeq } = head
    const where = `id = $1 and seq between $2 and $3 and case when seq = $4
      then position = (select max(position) from ${this.#schema}.records where id = $1 and seq = $4 and kind <> 'commit')
      else kind <> 'snapshot' end`
    const page = { where, order: 'seq', countMax: recoveryPageRecords }
    for (let next = Math.max(snapshotSeq, endSeq + 1, firstSeq); next <= seq;) {
      const records = await this.#readPage(page, [id, next, seq, snapshotSeq])
      if (records.at(-1)?.seq !== next + records.length - 1) throw await this.#explainGap(head, next)
      next += records.length
      take(records)
    }
  }

  async #explainGap({ id, epoch }: HeadRow, seq: number): Promise<Fault> {
    if ((await this.head(id))?.epoch !== epoch) return claimRejected(id)
    return new Fault(
      'journal-damaged',
      `Cannot recover "${id}": records from number ${seq} on are incomplete`,
      {
        hint: 'Rows were deleted from the table "records". Restore them from a backup of the database.',
      },
    )
  }

  /** Limits the bytes as well as the count, but returns at least one record. */
  async #readPage(
    { where, order, countMax }: { where: string; order: string; countMax: number },
    values: unknown[],
  ): Promise<JournalRecord[]> {
    const rows = await this.#database.query<RecordRow>(
      `select ${recordColumns} from (
        select *, sum(length(body)) over (order by ${order}) - length(body) as bytes_before
        from (select * from ${this.#schema}.records where ${where} order by ${order} limit ${limitOf(countMax)}) page
      ) measured where bytes_before < ${pageBytes} order by ${order}`,
      values,
    )
    return rows.map(recordOf)
  }

  async #readHeads(where: string, id: string, countMax: number): Promise<JournalHead[]> {
    this.#checkOpen('list the journal')
    const sql = `select ${headColumns} from ${this.#schema}.heads where ${where} and seq > 0 order by id limit $2`
    const rows = await this.#database.query<HeadRow>(sql, [id, limitOf(countMax)], lookupOptions)
    return rows.map(headOf)
  }

  #checkOpen(attempt: string): void {
    if (this.#isClosed) throw closed(attempt)
  }
}

function limitOf(countMax: number): number {
  return Math.max(0, Math.min(countMax, recordsAtOnceMax))
}
