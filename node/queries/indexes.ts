// A node's indexes, and the background work that keeps them close to the journal.
import { describeThrown } from '../../runtime/thrown.ts'
import { EntityIndex } from './entity-index.ts'
import { IndexReader } from './index-reader.ts'
import { shardCount } from '../../runtime/cluster/placement/shard-of.ts'
import { tablesOf } from './index-catalog.ts'
import { allShards } from './shard-owners.ts'
import type { ActorDefinition } from '../../runtime/definition.ts'
import type { Alarm } from '../../runtime/contracts/clock.ts'
import type { Backlog, EntityIndexDeps } from './entity-index.ts'
import type { IndexUpdate } from '../../runtime/contracts/query.ts'

/** Long enough that a busy entity is stored once for many writes. A query does not wait for it. */
const roundMs = 1_000
/** Until then, a query that needs the table stores the rows itself. */
const sharedFlushMs = 100
/** Between rounds on a shared store while no indexed type changes. */
const quietRoundMs = 5_000
/** An unchanged index on a shared store still gets a full round this often, which also shows that its table is in use. */
const fullRoundMs = 60_000
const retryMs = 5_000
const progressMs = 5_000

export interface IndexesDeps extends EntityIndexDeps {
  /** The shards of a type that this node serves. */
  ownShards(type: string): readonly number[]
  inform(message: string): void
}

export class Indexes {
  readonly #deps: IndexesDeps
  readonly #readers = new Map<string, IndexReader>()
  readonly #unsubscribe: (() => void) | undefined
  /** The tip at the last round. Work stops there, so that actors have had time to send their updates. */
  #position: number
  #round: Alarm | undefined = undefined
  #flush: Alarm | undefined = undefined
  #running: Promise<void> | undefined = undefined
  #isClosed = false
  /** When each index that is behind has last reported its progress. */
  readonly #reportedMs = new Map<EntityIndex, number>()
  /** When a full round last left nothing to do for an index. Absent if the last one did not. */
  readonly #finishedMs = new Map<EntityIndex, number>()
  /** Where the last round's work stopped. */
  #passedPosition: number

  constructor(deps: IndexesDeps) {
    this.#deps = deps
    this.#position = this.#passedPosition = deps.durability.journal.tip
    // The tip of a shared store moves with the writes of all nodes and types.
    if (!deps.database.isShared)
      this.#unsubscribe = deps.durability.journal.onTip(() => this.#schedule(roundMs))
  }

  get database(): IndexesDeps['database'] {
    return this.#deps.database
  }

  /** Starts to build the index, if it is new. */
  readerOf(definition: ActorDefinition): IndexReader {
    const known = this.#readers.get(definition.name)
    if (known !== undefined) return known
    const reader = new IndexReader(new EntityIndex(definition, this.#deps), this.#deps)
    this.#readers.set(definition.name, reader)
    if (this.#deps.database.isShared && this.#running === undefined) {
      this.#round?.cancel()
      this.#round = undefined
    }
    this.#schedule(0)
    return reader
  }

  update(update: IndexUpdate, version: number): void {
    const { index } = this.#readers.get(update[0].slice(0, update[0].indexOf('/'))) ?? {}
    if (index?.definition.version !== version) return
    index.update(update)
    const { database, clock } = this.#deps
    if (!database.isShared || this.#isClosed) return
    this.#flush ??= clock.alarm(clock.now() + sharedFlushMs, () => {
      const flushes = Array.from(this.#readers.values(), (reader) => reader.index.flush())
      // What is not stored now is replayed later.
      void Promise.allSettled(flushes).then(() => (this.#flush = undefined))
    })
  }

  /** What each type's index lacks of this node's entities. */
  backlogs(): Promise<(Backlog & { readonly type: string })[]> {
    return Array.fromAsync(this.#readers, async ([type, { index }]) => ({
      type,
      ...(await index.backlog(this.#deps.ownShards(type), this.#position)),
    }))
  }

  /** Finishes an index that replaces the one of an earlier release. A first index is built in the background. */
  async rebuild(definition: ActorDefinition): Promise<void> {
    const { index } = this.readerOf(definition)
    const { journal } = this.#deps.durability
    await journal.refreshTip?.()
    const position = journal.tip
    if ((await index.backlog(allShards, position)).hasOldRows !== true) return
    while (!this.#isClosed && !(await this.#advanceReporting(index, allShards, position)));
  }

  /** Covers the tables of other versions and of types that are not loaded, too. */
  async erase(paths: readonly string[]): Promise<void> {
    const { database, durability } = this.#deps
    for (const id of paths.filter((path) => path.split('/').length === 2)) {
      const { firstSeq = 1, isEnded = false } = (await durability.journal.head(id)) ?? {}
      // The values of a later write stay.
      const seq = isEnded ? firstSeq : firstSeq - 1
      for (const table of await tablesOf(database, id.slice(0, id.indexOf('/')))) await table.erase(id, seq)
      this.#readers.get(id.slice(0, id.indexOf('/')))?.index.forgetResults()
    }
    await database.scrub()
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#unsubscribe?.()
    this.#round?.cancel()
    this.#flush?.cancel()
    await this.#running
    // Saves replaying the last writes at the next start.
    await Promise.allSettled(Array.from(this.#readers.values(), ({ index }) => index.flush()))
    await this.#deps.database.close()
  }

  #schedule(delayMs: number): void {
    const { clock } = this.#deps
    if (this.#isClosed || this.#readers.size === 0) return
    this.#round ??= clock.alarm(clock.now() + delayMs, () => void (this.#running = this.#run()))
  }

  async #run(): Promise<void> {
    const { journal } = this.#deps.durability
    const position = this.#position
    this.#position = journal.tip
    const { size } = this.#readers
    const due = await this.#dueIndexes(position)
    const { isShared } = this.#deps.database
    let delayMs = isShared ? (due.length > 0 ? roundMs : quietRoundMs) : Infinity
    for (const index of due) {
      try {
        if (this.#isClosed) break
        this.#finishedMs.delete(index)
        const nextMs = await this.#advance(index, position)
        if (nextMs === Infinity) this.#finishedMs.set(index, this.#deps.clock.now())
        delayMs = Math.min(delayMs, nextMs)
      } catch (error) {
        if (!this.#isClosed)
          this.#deps.warn(
            `Cannot update the index of "${index.definition.name}": ${describeThrown(error).message}`,
          )
        if (delayMs > 0) delayMs = isShared ? retryMs : Math.min(delayMs, retryMs)
      }
    }
    this.#round = this.#running = undefined
    if (delayMs === Infinity && position < journal.tip) delayMs = roundMs
    if (size < this.#readers.size) delayMs = Math.min(delayMs, roundMs)
    if (delayMs !== Infinity) this.#schedule(delayMs)
  }

  /** On a shared store, one statement finds the types that have changed, and the others need none. */
  async #dueIndexes(position: number): Promise<EntityIndex[]> {
    const { database, clock, durability } = this.#deps
    const all = Array.from(this.#readers.values(), ({ index }) => index)
    if (database.changedTypes === undefined) return all
    const from = this.#passedPosition
    this.#passedPosition = position
    // The work on each index reports a failure that lasts.
    const changed =
      from < position ? await database.changedTypes(from, position).catch(() => undefined) : new Set()
    const due = all.filter((index) => {
      const finishedMs = this.#finishedMs.get(index)
      const isRecent = finishedMs !== undefined && clock.now() - finishedMs < fullRoundMs
      return !(isRecent && changed?.has(index.definition.name) === false && index.passOver(from, position))
    })
    // Not awaited, because it lasts as long as an outage.
    if (due.length > 0) durability.journal.refreshTip?.().catch(() => undefined)
    return due
  }

  async #advanceReporting(index: EntityIndex, shards: readonly number[], position: number): Promise<boolean> {
    const isDone = await index.advance(shards, position, true)
    const [nowMs, reportedMs] = [this.#deps.clock.now(), this.#reportedMs.get(index)]
    if (isDone) this.#reportedMs.delete(index)
    else if (reportedMs === undefined) this.#reportedMs.set(index, nowMs)
    else if (nowMs - reportedMs >= progressMs) {
      this.#reportedMs.set(index, nowMs)
      const { waiting, isListing } = await index.backlog(shards, position)
      this.#deps.inform(
        `Building the index of "${index.definition.name}": ${isListing ? 'at least ' : ''}${waiting} entities are waiting`,
      )
    }
    return isDone
  }

  /** Replicas get one batch in each round, so that a failover finds little to do. @returns when there is more work */
  async #advance(index: EntityIndex, position: number): Promise<number> {
    const own = this.#deps.ownShards(index.definition.name)
    if (!(await this.#advanceReporting(index, own, position))) return 0
    if (own.length === shardCount || this.#deps.database.isShared) return Infinity
    return (await index.advance(allShards, position)) ? Infinity : roundMs
  }
}
