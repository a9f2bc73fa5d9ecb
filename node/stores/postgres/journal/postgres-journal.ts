// The journal of a trusted node of a PostgreSQL cluster, with the cluster-wide feed and timers.
import { limitOf, recordsAtOnceMax } from '../../../../runtime/contracts/journal.ts'
import { checkpointPrefix } from '../../../journal/checkpoint-prefix.ts'
import { readConnectionBudget } from '../connection-checks.ts'
import { FeedTip } from './feed-tip.ts'
import { replacesState } from '../../../journal/past-state-policy.ts'
import { SqlJournalBackend } from './sql-journal-backend.ts'
import { StoreJournal } from './store-journal.ts'
import { claimRejected } from './writer.ts'
import type {
  Append,
  FeedOptions,
  FeedPage,
  Journal,
  JournalHead,
  JournalRecord,
  PastStatePolicy,
  WakeTime,
} from '../../../../runtime/contracts/journal.ts'
import type { Fault } from '../../../../runtime/faults/fault.ts'
import type { ConnectionBudget } from '../connection-checks.ts'
import type { Database } from '../database.ts'
import type { BatchRecord } from './journal-backend.ts'

/** This node's part of the cluster. */
export interface JournalScope {
  /** 0 while it is not a member. */
  member(): number
  shards(): readonly number[]
}

export class PostgresJournal extends StoreJournal implements Journal {
  /** Undefined outside a cluster, where it sees all timers and may claim any actor. */
  scope: JournalScope | undefined
  readonly #database: Database
  readonly #backend: SqlJournalBackend
  readonly #tip: FeedTip
  readonly #appendListeners = new Set<(id: string) => void>()
  readonly #wakeListeners = new Set<() => void>()
  #pastStates: PastStatePolicy | undefined = undefined

  /** Closing the journal closes the database. */
  constructor(database: Database) {
    const backend = new SqlJournalBackend(database)
    const tip = new FeedTip(database)
    super(backend, (result) => tip.committed(result))
    this.#database = database
    this.#backend = backend
    this.#tip = tip
    // Other nodes write this node's timers only rarely, as in a commit that ends after a failover.
    tip.onSlowPoll = () => this.#wakesChanged()
  }

  keepPastStates(policy: PastStatePolicy): void {
    this.#pastStates = policy
  }

  override append(append: Append, ended: (fault: Fault | undefined) => void): void {
    const { id, wakeMs = Infinity } = append
    const done = (fault: Fault | undefined): void => {
      ended(fault)
      for (const listener of this.#appendListeners) listener(id)
      if (wakeMs !== Infinity) this.#wakesChanged()
    }
    const policy = this.#pastStates
    if (policy === undefined || !replacesState(append, policy)) return super.append(append, done)
    const deferred: Append & BatchRecord = { ...append, keepFrom: undefined, earlierKeptMs: policy.keepMs }
    super.append(deferred, done)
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

  onOwnAppend(listener: (id: string) => void): () => void {
    this.#appendListeners.add(listener)
    return () => void this.#appendListeners.delete(listener)
  }

  onWakes(listener: () => void): () => void {
    this.#wakeListeners.add(listener)
    return () => void this.#wakeListeners.delete(listener)
  }

  /** Makes the reminder poller read the timers of this node's new shards. */
  shardsChanged(): void {
    this.#wakesChanged()
  }

  #wakesChanged(): void {
    for (const listener of this.#wakeListeners) listener()
  }

  async changedIds(from: number, to: number, types: readonly string[]): Promise<readonly string[]> {
    this.checkOpen('read the journal')
    return await this.#backend.changedIds(from, to, types)
  }

  connectionBudget(): Promise<ConnectionBudget> {
    return readConnectionBudget(this.#database)
  }

  async last(id: string): Promise<JournalRecord | undefined> {
    this.checkOpen(`read the records of "${id}"`)
    return await this.#backend.last(id)
  }

  async feed(from: number, options: FeedOptions): Promise<FeedPage> {
    this.checkOpen('read the journal')
    if (from >= this.tip) await this.refreshTip()
    const { tip } = this
    if (from >= tip || options.countMax < 1) return { records: [], next: from }
    const end = options.tags === undefined ? tip : Math.min(tip, from + recordsAtOnceMax)
    const records = await this.#backend.feed(from, end, options)
    const last = records.at(-1)
    return { records, next: last === undefined ? end : last.position + 1 }
  }

  async heads(after: string | undefined, countMax: number): Promise<readonly JournalHead[]> {
    this.checkOpen('list the journal')
    return await this.#backend.heads(after ?? '', countMax)
  }

  async wakes(
    untilMs: number,
    countMax: number,
    after?: WakeTime,
    ofAllNodes = false,
  ): Promise<readonly WakeTime[]> {
    this.checkOpen('read due wake times')
    const shards = ofAllNodes ? undefined : this.scope?.shards()
    if (shards?.length === 0) return []
    return await this.#database.query<WakeTime>(
      `select id, wake_ms as "wakeMs" from ${this.#database.schema}.heads
      where wake_ms < 'Infinity' and wake_ms <= $1 and (wake_ms, id) > ($2, $3)
        and ($4::integer[] is null or shard = any ($4))
      order by wake_ms, id limit $5`,
      [untilMs, after?.wakeMs ?? -Infinity, after?.id ?? '', shards, limitOf(countMax)],
    )
  }

  async purge(ids: readonly string[]): Promise<void> {
    this.checkOpen('erase records')
    const { schema } = this.#database
    await this.#database.query(
      `delete from ${schema}.records r using ${schema}.heads h where h.id = any ($1) and r.id = h.id and r.seq < h.end_seq`,
      [ids],
      { retryMs: 10_000 },
    )
  }

  override async close(): Promise<void> {
    this.#database.isRetrying = false
    this.#tip.close()
    await super.close()
    await this.#database.close()
  }

  protected claimant(id: string): number | undefined {
    const member = id.startsWith(checkpointPrefix) ? undefined : this.scope?.member()
    if (member === 0) throw claimRejected(id)
    return member
  }
}
