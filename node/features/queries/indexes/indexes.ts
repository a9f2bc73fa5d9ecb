// A node's indexes, and the background work that keeps them close to the journal.
import { describeThrown } from '../../../../runtime/faults/thrown.ts'
import { TypeIndex } from './versions/type-index.ts'
import { pause } from '../../../../runtime/time/pause.ts'
import { shardCount } from '../../../../runtime/cluster/placement/shard-of.ts'
import { eraseEverywhere } from './index-catalog.ts'
import { allShards } from '../../changes/shard-owners.ts'
import { progressText, timeLeftText } from './versions/build-progress.ts'
import { checkIndexes } from './index-check.ts'
import type { BacklogCount } from './versions/build-progress.ts'
import type { ActorDefinition } from '../../../../runtime/definitions/definition.ts'
import type { Alarm } from '../../../../runtime/contracts/clock.ts'
import type { Backlog, EntityIndex, EntityIndexDeps } from './entity-index.ts'
import type { IndexUpdate } from '../../../../runtime/contracts/query.ts'

/** Long enough that a busy entity is stored once for many writes. A query does not wait for it. */
const roundMs = 1_000
/** An unchanged index on a shared store still gets a full round this often, which also shows that its table is in use. */
const fullRoundMs = 60_000
const retryMs = 5_000
const progressMs = 5_000
const catchUpMs = 200
/** Counting a large backlog for a progress report takes at most this share of the time. */
const countingShare = 0.05
/** A node does not start if a build fails this often in a row. */
const startAttempts = 5

export interface IndexesDeps extends EntityIndexDeps {
  /** The shards of a type that this node serves. */
  ownShards(type: string): readonly number[]
  inform(message: string): void
}

export class Indexes {
  readonly #deps: IndexesDeps
  readonly #types = new Map<string, TypeIndex>()
  readonly #unsubscribe: (() => void) | undefined
  /** The tip at the last round. Work stops there, so that actors have had time to send their updates. */
  #position: number
  #round: Alarm | undefined = undefined
  #flush: Alarm | undefined = undefined
  #running: Promise<void> | undefined = undefined
  #isClosed = false
  /** When each index that is behind next reports its progress. */
  readonly #reportDueMs = new Map<EntityIndex, number | 'counting'>()
  readonly #lastCounts = new WeakMap<EntityIndex, BacklogCount>()
  /** When a full round last left nothing to do for an index. Absent if the last one did not. */
  readonly #finishedMs = new Map<TypeIndex, number>()
  /** Where the last round's work stopped. */
  #passedPosition: number

  constructor(deps: IndexesDeps) {
    this.#deps = deps
    this.#position = this.#passedPosition = deps.durability.journal.tip
    if (deps.database.policy.followsTip)
      this.#unsubscribe = deps.durability.journal.onTip(() => this.#schedule(roundMs))
  }

  get database(): IndexesDeps['database'] {
    return this.#deps.database
  }

  /** Starts to build the index, if it is new. */
  of(definition: ActorDefinition): TypeIndex {
    const known = this.#types.get(definition.name)
    if (known !== undefined) return known
    const type = new TypeIndex(definition, this.#deps)
    this.#types.set(definition.name, type)
    if (!this.#deps.database.policy.followsTip && this.#running === undefined) {
      this.#round?.cancel()
      this.#round = undefined
    }
    this.#schedule(0)
    return type
  }

  /** @param version of the definition that has computed the fields, unless that is known to be the index's own */
  update(update: IndexUpdate, version?: number): void {
    const type = this.#types.get(update[0].slice(0, update[0].indexOf('/')))
    if (type === undefined || (version !== undefined && type.definition.version !== version)) return
    for (const index of type.indexes) index.update(update)
    const { database, clock } = this.#deps
    const { flushMs } = database.policy
    if (flushMs === undefined || this.#isClosed) return
    this.#flush ??= clock.alarm(clock.now() + flushMs, () => {
      // What is not stored now is replayed later.
      void this.#flushAll().then(() => (this.#flush = undefined))
    })
  }

  /** What each type's index lacks of this node's entities. */
  backlogs(): Promise<(Backlog & { readonly type: string })[]> {
    return Array.fromAsync(this.#types, async ([type, { own }]) => ({
      type,
      ...(await own.index.backlog(this.#deps.ownShards(type), this.#position)),
    }))
  }

  /** The progress of the indexes that are being built, by type. */
  async builds(): Promise<Map<string, string>> {
    const builds = new Map<string, string>()
    for (const [type, { own }] of this.#types) {
      const backlog = own.index.isBuilt ? undefined : await own.index.backlog(allShards, this.#position)
      if (backlog !== undefined && backlog.waiting > backlog.failed)
        builds.set(type, progressText(type, backlog))
    }
    return builds
  }

  /**
   * On a shared store, before the node joins: finishes the table on which the queries of the previous release depend.
   * A first index and an online build are left to the background.
   * @throws {Fault} those of the database
   */
  async rebuild(definition: ActorDefinition): Promise<void> {
    const type = this.of(definition)
    const {
      durability: { journal },
      clock,
    } = this.#deps
    await journal.refreshTip?.()
    const position = journal.tip
    for (let failures = 0; !this.#isClosed;) {
      try {
        const index = await type.serving()
        if (type.repair.isDue) await type.repair.advance()
        if (!type.hasOtherVersion || (await this.#advanceReporting(index, allShards, position))) return
        failures = 0
      } catch (error) {
        if (++failures === startAttempts) throw error
        await pause(clock, roundMs)
      }
    }
  }

  /** After a rollback, the table lacks all writes of the other release. A table that is not built is left to the background. */
  async resume(definition: ActorDefinition): Promise<void> {
    const type = this.of(definition)
    if ((await type.serving()).isBuilt) await this.rebuild(definition)
  }

  /** Works on these shards for a short time. @returns whether a query on them would now have little to wait for */
  async catchUp(shardsOf: (type: string) => readonly number[]): Promise<boolean> {
    const { clock, durability } = this.#deps
    const [position, untilMs] = [durability.journal.tip, clock.now() + catchUpMs]
    for (const [name, type] of this.#types) {
      const shards = shardsOf(name)
      if (shards.length === 0) continue
      const index = await type.serving()
      while (!(await index.advance(shards, position))) if (clock.now() >= untilMs) return false
    }
    return true
  }

  /** See `RowReview`. */
  memberEnded(): void {
    const types = [...this.#types.values()]
    for (const { review } of types) review.memberEnded()
    if (types.some(({ review }) => review.isDue)) this.#schedule(roundMs)
  }

  /** See `checkIndexes`. */
  async check(pace: () => unknown): Promise<void> {
    await checkIndexes(
      this.#deps,
      Array.from(this.#types.values(), ({ own }) => own.index),
      pace,
    )
    this.#schedule(0)
  }

  /** Covers the tables of other versions and of types that are not loaded, too. */
  async erase(paths: readonly string[]): Promise<void> {
    const { database, durability } = this.#deps
    for (const id of paths.filter((path) => path.split('/').length === 2)) {
      const { firstSeq = 1, isEnded = false } = (await durability.journal.head(id)) ?? {}
      // The values of a later write stay.
      const seq = isEnded ? firstSeq : firstSeq - 1
      await eraseEverywhere(database, id, seq)
      for (const index of this.#types.get(id.slice(0, id.indexOf('/')))?.indexes ?? []) index.forgetResults()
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
    await this.#flushAll()
    await this.#deps.database.close()
  }

  async #flushAll(): Promise<void> {
    await Promise.allSettled(
      this.#types.values().flatMap(({ indexes }) => indexes.map((index) => index.flush())),
    )
  }

  #schedule(delayMs: number): void {
    const { clock } = this.#deps
    if (this.#isClosed || this.#types.size === 0) return
    this.#round ??= clock.alarm(clock.now() + delayMs, () => void (this.#running = this.#run()))
  }

  async #run(): Promise<void> {
    const { journal } = this.#deps.durability
    const position = this.#position
    this.#position = journal.tip
    const { size } = this.#types
    const due = await this.#dueIndexes(position)
    const { busyRoundMs, quietRoundMs, retryMsMin } = this.#deps.database.policy
    let delayMs = due.length > 0 ? busyRoundMs : quietRoundMs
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
        if (delayMs > 0) delayMs = Math.max(retryMsMin, Math.min(delayMs, retryMs))
      }
    }
    this.#round = this.#running = undefined
    const isReviewDue = this.#types.values().some(({ review }) => review.isDue)
    if (delayMs === Infinity && (position < journal.tip || isReviewDue)) delayMs = roundMs
    if (size < this.#types.size) delayMs = Math.min(delayMs, roundMs)
    if (delayMs !== Infinity) this.#schedule(delayMs)
  }

  /** On a shared store, one statement finds the types that have changed, and the others need none. */
  async #dueIndexes(position: number): Promise<TypeIndex[]> {
    const { database, clock, durability } = this.#deps
    const all = [...this.#types.values()]
    if (database.changedTypes === undefined) return all
    const from = this.#passedPosition
    this.#passedPosition = position
    // The work on each index reports a failure that lasts.
    const changed =
      from < position ? await database.changedTypes(from, position).catch(() => undefined) : new Set()
    const due = all.filter((index) => {
      const finishedMs = this.#finishedMs.get(index)
      const isRecent =
        !index.repair.isDue &&
        !index.review.isDue &&
        finishedMs !== undefined &&
        clock.now() - finishedMs < fullRoundMs
      return !(
        isRecent &&
        changed?.has(index.definition.name) === false &&
        index.own.index.passOver(from, position)
      )
    })
    // Not awaited, because it lasts as long as an outage.
    if (due.length > 0) durability.journal.refreshTip?.().catch(() => undefined)
    return due
  }

  async #advanceReporting(index: EntityIndex, shards: readonly number[], position: number): Promise<boolean> {
    const isDone = await index.advance(shards, position, true)
    const [nowMs, dueMs] = [this.#deps.clock.now(), this.#reportDueMs.get(index)]
    if (dueMs === undefined) this.#lastCounts.delete(index)
    if (isDone) this.#reportDueMs.delete(index)
    else if (dueMs === undefined) this.#reportDueMs.set(index, nowMs + (index.isBuilt ? progressMs : roundMs))
    else if (dueMs !== 'counting' && nowMs >= dueMs) void this.#report(index, position)
    return isDone
  }

  async #report(index: EntityIndex, position: number): Promise<void> {
    const { clock } = this.#deps
    const startMs = clock.now()
    this.#reportDueMs.set(index, 'counting')
    try {
      await index.countBacklog()
      const backlog = await index.backlog(allShards, position)
      const count = { ...backlog, atMs: startMs }
      if (backlog.waiting > 0)
        this.#deps.inform(
          progressText(index.definition.name, backlog) + timeLeftText(this.#lastCounts.get(index), count),
        )
      this.#lastCounts.set(index, count)
    } catch {
      // The work on the index reports a failure that lasts.
    }
    if (this.#reportDueMs.has(index))
      this.#reportDueMs.set(index, startMs + Math.max(progressMs, (clock.now() - startMs) / countingShare))
  }

  /** Owned shards and copies get a batch in turn, so that a failover finds little to do. @returns when there is more work */
  async #advance(type: TypeIndex, position: number): Promise<number> {
    const { indexesOtherShards } = this.#deps.database.policy
    const own = this.#deps.ownShards(type.definition.name)
    let isDone = true
    for (const index of type.indexes) {
      const hasCopies = own.length < shardCount && (indexesOtherShards || !index.isBuilt)
      if (!(await this.#advanceReporting(index, own, position))) isDone = false
      if (hasCopies && !(await index.advance(allShards, position))) isDone = false
    }
    return isDone && (await type.upkeep()) ? Infinity : 0
  }
}
