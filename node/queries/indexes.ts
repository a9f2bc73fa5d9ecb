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
/** Until then, queries on other nodes must replay what this node has written. */
const sharedFlushMs = 20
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
  readonly #unsubscribe: () => void
  /** The tip at the last round. Work stops there, so that actors have had time to send their updates. */
  #position: number
  #round: Alarm | undefined = undefined
  #flush: Alarm | undefined = undefined
  #running: Promise<void> | undefined = undefined
  #isClosed = false
  /** When each index that is behind has last reported its progress. */
  readonly #reportedMs = new Map<EntityIndex, number>()

  constructor(deps: IndexesDeps) {
    this.#deps = deps
    this.#position = deps.durability.journal.tip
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
    this.#unsubscribe()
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
    let delayMs = Infinity
    for (const { index } of this.#readers.values()) {
      try {
        if (!this.#isClosed) delayMs = Math.min(delayMs, await this.#advance(index, position))
      } catch (error) {
        if (!this.#isClosed)
          this.#deps.warn(
            `Cannot update the index of "${index.definition.name}": ${describeThrown(error).message}`,
          )
        delayMs = Math.min(delayMs, retryMs)
      }
    }
    this.#round = undefined
    if (delayMs === Infinity && (position < journal.tip || size < this.#readers.size)) delayMs = roundMs
    if (delayMs !== Infinity) this.#schedule(delayMs)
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
