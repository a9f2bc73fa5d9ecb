// Keeps the table of one entity type's index in step with the journal.
import { shardCount, shardOf } from '../../../../runtime/cluster/placement/shard-of.ts'
import { hasTrait } from '../../../../runtime/faults/declaration.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { countedBacklogMost } from './index-table.ts'
import { indexFieldsMax } from '../plan/query-sql.ts'
import { comparedFields } from '../../../../runtime/durable/state/index-fields.ts'
import { Mutex } from '../../../../runtime/base/mutex.ts'
import { decodeFields, encodeFields, withoutFields, isIntactRow } from './row-data.ts'
import { computeFields, indexingProblem, keyOf, replayedAtOnce } from './stored-states.ts'
import { TableBuild } from './versions/table-build.ts'
import { resultAfter, writeEffect } from '../plan/write-effect.ts'
import type { ActorDefinition } from '../../../../runtime/definitions/definition.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { Change } from './index-database.ts'
import type { IndexUpdate } from '../../../../runtime/contracts/query.ts'
import type { EntityWrite } from './entity-write.ts'
import type { DirtyRow, IndexRow, IndexTable, Lag } from './index-table.ts'
import type { ComputedFields, IndexStore } from './stored-states.ts'
import type { BuildPace } from './versions/build-pace.ts'
import type { Random } from '../../../../runtime/contracts/random.ts'
import type { TableResults } from './table-results.ts'

/** A bug in `index` may fail every entity. */
const problemsLogged = 100
/** Updates that wait for the database. Further ones are replayed from the journal. */
const updatesMax = 50_000
const comparedRowsMost = 200

export interface EntityIndexDeps extends IndexStore {
  readonly clock: Clock
  readonly random: Random
  readonly pace: BuildPace
  warn(message: string): void
  dropCachedResults(type: string): void
  newResultCache(): TableResults
}

/** Which table an `EntityIndex` maintains: its definition's own, or that of the previous release. */
export interface TableSource {
  /** The fields that the table only carries. */
  readonly carries: readonly string[]
  /** The fields that the table must not get. */
  readonly omitted: readonly string[]
  /** Whether the index caches results itself, because no listener does. */
  readonly keepsResults?: boolean
  open(): Promise<IndexTable>
  /** A table whose rows a build copies as outdated ones. */
  seed(): IndexTable | undefined
  /** The table that answers queries until the build has finished. */
  predecessor(): IndexTable | undefined
}

/** The entities that a table does not reflect yet. */
export interface Backlog extends Lag {
  /** The stored entities have not all been counted. */
  readonly isListing: boolean
  /** Some waiting entities have the rows that an earlier release computed. */
  readonly hasOldRows?: boolean
  /** The node runs a release whose index lacks something that the query compares. */
  readonly lacksField?: boolean
}

/** Whether waiting would not help: all entities that can be indexed are. */
export function isCaughtUp(backlog: Backlog | null): boolean {
  return backlog === null || (!backlog.isListing && backlog.waiting === backlog.failed)
}

/** A cache in front of the table. */
export interface IndexListener {
  updated(update: IndexUpdate): void
  /** Any row may have changed without a record in the journal. */
  reset(): void
}

export class EntityIndex {
  readonly definition: ActorDefinition
  listener: IndexListener | undefined = undefined
  /** Rises after the background or a catch-up has stored rows, and at `forgetResults`. */
  tableVersion = 0
  /** Rises at `leaveTable`. */
  tablesLeft = 0
  readonly results: TableResults | undefined
  readonly #deps: EntityIndexDeps
  readonly #source: TableSource
  readonly #mutex = new Mutex()
  #table: IndexTable | undefined = undefined
  #updates = new Map<string, IndexUpdate>()
  /** The sequence numbers of the last updates that were stored, which need no mark, until the marks pass them. */
  readonly #stored = new Map<string, number>()
  /** Records before this position are marked. */
  #position = 0
  #savedPosition = 0
  #build: TableBuild | undefined = undefined
  /** The running batch of the build. */
  #batch: Promise<boolean> | undefined = undefined
  /** The result of the last `countBacklog`, by shard. */
  #countedBacklog: ReadonlyMap<number, number> = new Map()
  #problemsLogged = 0
  /** No row of the table is dirty or has failed, which saves asking for them. Never set on a shared store. */
  #isClean = false

  constructor(definition: ActorDefinition, deps: EntityIndexDeps, source: TableSource) {
    this.#source = source
    this.definition = definition
    this.#deps = deps
    this.results = source.keepsResults === true ? deps.newResultCache() : undefined
  }

  /** Whether the table is known to have had every stored entity once. */
  get isBuilt(): boolean {
    return this.#build?.phase === 'built'
  }

  /** Call after the table has changed in another way than through this class. */
  forgetResults(): void {
    this.results?.clear()
    this.#isClean = false
    this.tableVersion++
    this.listener?.reset()
  }

  /** The fields that the table can compare. */
  get columns(): string[] {
    return [...(this.#table?.fields.keys() ?? [])]
  }

  /** The table is known to reflect all records before this position. */
  get completeBefore(): number {
    return this.#isClean && this.#table !== undefined ? this.#position : 0
  }

  /** Call after the table's file has been deleted. */
  reopen(): void {
    this.#table = this.#build = undefined
    this.forgetResults()
  }

  /** Waits for the running work on the table. The next use opens the table that the source then chooses. */
  leaveTable(): Promise<void> {
    return this.#mutex.run(() => {
      this.tablesLeft++
      this.reopen()
      return Promise.resolve()
    })
  }

  /** Stores rows in a table that is being opened. The build reports the entities that fail. */
  async putFirst(table: IndexTable, entities: readonly ComputedFields[]): Promise<void> {
    await table.put((await this.#rowsOf(table, entities, 0)).rows, { replacesItems: true })
  }

  isCompleteAt(position: number): boolean {
    return this.#isClean && this.#position >= position
  }

  update(update: IndexUpdate): void {
    if (this.#updates.size < updatesMax) this.#updates.set(update[0], update)
    this.listener?.updated(update)
  }

  /** Runs a task on the table. After a failure the table is opened again, in case it was dropped or damaged. */
  async withTable<T>(task: (table: IndexTable) => Promise<T>): Promise<T> {
    try {
      return await task(this.#table ?? (await this.#mutex.run(() => this.#open())))
    } catch (error) {
      if (!Fault.is(error) || !hasTrait(error, 'lasting')) this.#table = undefined
      throw error
    }
  }

  flush(): Promise<void> {
    return this.#exclusively(async (table) => {
      await this.#flush(table)
      if (this.#deps.database.policy.savesPositionAtOnce) await this.#savePosition(table)
    })
  }

  /**
   * Does one batch of the work that brings these shards up to a position.
   * @param isBackground also stores the updates beyond that position
   * @returns whether there was none left
   */
  advance(shards: readonly number[], position: number, isBackground = false): Promise<boolean> {
    const advance = (): Promise<boolean> => this.#advance(shards, position, isBackground)
    if (this.isBuilt) return advance()
    // If each waiting query queued a batch of a build, all other work on the table would wait behind those batches.
    if (this.#batch !== undefined) return this.#batch.then((isDone) => isDone && advance())
    return (this.#batch = advance().finally(() => (this.#batch = undefined)))
  }

  #advance(shards: readonly number[], position: number, isBackground: boolean): Promise<boolean> {
    return this.#exclusively(async (table) => {
      // An earlier caller has done the work meanwhile.
      if (this.isCompleteAt(position) && !isBackground) return true
      await this.#flush(table)
      if (
        !(await this.#markChanges(table, position)) ||
        (await this.#build?.list(this.#source.seed())) !== true
      )
        return false
      if (isBackground) await this.#savePosition(table)
      if (isBackground && !this.#deps.database.policy.trustsMemory) table.forgetTypes()
      if (this.#isClean) return true
      const batch = await this.#build?.take()
      if (batch !== undefined) {
        await this.#build?.inSteps(batch, (rows) =>
          this.#replayAll(table, rows, position, { areNeighbours: true, replacesItems: true }),
        )
        return false
      }
      const dirty = await table.dirty(shards, position, replayedAtOnce)
      await this.#replayAll(table, dirty, position)
      if (dirty.length === replayedAtOnce) return false
      this.#isClean = this.#deps.database.policy.trustsMemory && (await table.isClean())
      if (this.#isClean || shards.length === shardCount)
        await this.#build?.finish(this.#deps.clock.wall(), this.#source.predecessor())
      return true
    })
  }

  /**
   * On a shared store, an entity's next write deletes its previous record. If that happens during a catch-up, the
   * acknowledged record below the position is gone, and its successor is above. Call this after `advance` has finished.
   * @returns whether any such entity may exist, so that `advance` has more to do
   */
  async markOvertaken(position: number): Promise<boolean> {
    const changes = (await this.#deps.database.changesFrom?.(this.definition.name, position)) ?? []
    const due = changes.filter((change) => change[1] > 1 && this.#isMissed(change))
    if (due.length === 0 || position <= 1) return false
    await this.withTable((table) => table.mark(due.map(([id, seq]) => [id, seq, position - 1])))
    return true
  }

  /** Brings only these entities up to date, whatever else the table lacks. @returns whether all could be indexed */
  async refresh(ids: readonly string[]): Promise<boolean> {
    const computed = await computeFields(this.#deps, this.definition, ids)
    return await this.#exclusively(async (table) => {
      const { rows, failures } = await this.#rowsOf(table, computed, 0)
      const stored = await table.rowsOf(ids)
      await this.#put(
        table,
        rows.filter(({ id, seq }) => seq > (stored.get(id)?.seq ?? 0)),
      )
      return failures.length === 0 && stored.values().every(({ dirty }) => dirty >= 0)
    })
  }

  /** Computes rows again, with their items. */
  recompute(rows: readonly DirtyRow[]): Promise<void> {
    return this.#exclusively((table) => this.#replayAll(table, rows, 0, { replacesItems: true }))
  }

  /**
   * On a shared store, makes sure that the table has these writes, whichever node has made them.
   * @returns false if one cannot be indexed, which `advance` then records and reports
   */
  store(writes: readonly EntityWrite[]): Promise<boolean> {
    const isMissing = ({ path, seq }: EntityWrite): boolean => seq > (this.#stored.get(path) ?? 0)
    if (!writes.some(isMissing)) return Promise.resolve(true)
    return this.#exclusively(async (table) => {
      if (writes.some((write) => isMissing(write) && this.#updates.has(write.path))) await this.#flush(table)
      if (this.#stored.size > updatesMax) this.#stored.clear()
      const found = await table.rowsOf(writes.filter(isMissing).map(({ path }) => path))
      for (const { id, seq, dirty } of found.values()) if (dirty >= 0) this.#stored.set(id, seq)
      const missing = writes.filter(isMissing)
      const known = missing.flatMap(({ path: id, seq, fields }) =>
        fields === undefined ? [] : { id, seq, fields },
      )
      const unknown = missing.filter(({ fields }) => fields === undefined).map(({ path }) => path)
      const replayed = await computeFields(this.#deps, this.definition, unknown)
      const { rows, failures } = await this.#rowsOf(table, [...known, ...replayed], 0)
      await table.put(rows)
      for (const { id, seq } of rows) this.#stored.set(id, seq)
      return failures.length === 0 && found.values().every(({ dirty }) => dirty >= 0)
    })
  }

  /** Moves over a range of the journal that has no record of this type. */
  passOver(from: number, to: number): boolean {
    if (this.#table === undefined || this.#position < from) return false
    this.#position = Math.max(this.#position, to)
    return true
  }

  /** @param paths counts only these entities */
  backlog(shards: readonly number[], position: number, paths?: readonly string[]): Promise<Backlog> {
    return this.withTable(async (table) => {
      const isListed = this.#build?.phase !== 'listing'
      const isListing = !isListed || this.#position < position
      if (this.#isClean) return { waiting: 0, failed: 0, problem: null, isListing }
      const lag = await table.backlog(shards, position, paths)
      const due = lag.waiting - lag.failed
      const counted =
        due < countedBacklogMost ? [] : shards.map((shard) => this.#countedBacklog.get(shard) ?? 0)
      const waiting = Math.max(
        lag.waiting,
        counted.reduce((sum, count) => sum + count, 0),
      )
      const hasOldRows = due > 0 && isListed && !this.isBuilt && this.#source.seed() !== undefined
      return { ...lag, waiting, isListing, hasOldRows }
    })
  }

  /** Takes time in proportion to the backlog. `backlog` reports this figure while there are too many entities to count. */
  async countBacklog(): Promise<void> {
    this.#countedBacklog = await this.withTable((table) => table.countDirty())
  }

  #exclusively<T>(task: (table: IndexTable) => Promise<T>): Promise<T> {
    return this.withTable((table) => this.#mutex.run(() => task(table)))
  }

  async #open(): Promise<IndexTable> {
    if (this.#table !== undefined) return this.#table
    const table = await this.#source.open()
    const build = new TableBuild(this.#deps, this.definition, table)
    await build.resume()
    this.#stored.clear()
    this.#position = this.#savedPosition = 0
    this.#build = build
    this.#table = table
    this.forgetResults()
    return table
  }

  async #put(
    table: IndexTable,
    rows: readonly IndexRow[],
    options: { replacesItems?: boolean } = {},
  ): Promise<void> {
    const { results } = this
    if (rows.length === 0) return
    if (results === undefined) return await table.put(rows, options)
    await results.during(async () => {
      // Comparing costs a read of each row, which a flood of writes does not repay.
      if (rows.length > comparedRowsMost) results.clear()
      if (results.isEmpty) return await table.put(rows, options)
      // SQLite runs statements in the order of the calls.
      const [stored] = await Promise.all([table.rowsOf(rows.map(({ id }) => id)), table.put(rows, options)])
      const compared = [...table.fields.keys()]
      for (const { id, seq, fields, data } of rows) {
        const old = stored.get(id)
        if (seq < (old?.seq ?? 0)) continue
        // An entity's update may arrive after a query has replayed the same record.
        const isRepeat = old?.seq === seq && old.dirty === 0 && options.replacesItems !== true
        if (isRepeat && old.data !== null && data !== null && Buffer.compare(old.data, data) === 0) continue
        if (old !== undefined && !isIntactRow(old)) {
          results.clear()
          continue
        }
        const before = old?.data ? decodeFields(this.#deps.durability.codec, old.data) : null
        if (before !== null || fields === null || data === null)
          results.changed(id, [(old?.dirty ?? 0) < 0 ? null : before, fields], compared)
        else
          results.dropMatching(id, fields, compared, (found, plan) =>
            found.shards.includes(shardOf(id))
              ? resultAfter(found, writeEffect(plan, found, { kind: 'new', id, fields, data }))
              : found,
          )
      }
    })
  }

  async #flush(table: IndexTable): Promise<void> {
    const updates = this.#updates
    if (updates.size === 0) return
    this.#updates = new Map()
    const entities = updates
      .values()
      .filter(([id]) => keyOf(this.definition, id) !== undefined)
      .map(([id, seq, fields]) => ({ id, seq, fields }))
    // The replay meets the same failures, and reports them.
    const { rows } = await this.#rowsOf(table, entities, 0)
    await this.#put(table, rows)
    this.tableVersion++
    if (this.#stored.size > updatesMax) this.#stored.clear()
    for (const { id, seq } of rows) this.#stored.set(id, seq)
  }

  /** @returns whether all records before the position are marked */
  async #markChanges(table: IndexTable, position: number): Promise<boolean> {
    const { database } = this.#deps
    if (this.#position < position && (!database.policy.trustsMemory || this.#position === 0)) {
      this.#savedPosition = (await table.progress()).position
      this.#position = Math.max(this.#position, this.#savedPosition)
    }
    if (this.#position >= position) return true
    const { changes, next } = await database.changes(this.definition.name, this.#position, position)
    // Updates that have arrived meanwhile save replaying their entities.
    await this.#flush(table)
    const missed = changes.filter((change) => this.#isMissed(change))
    if (missed.length > 0) this.#isClean = false
    await table.mark(missed)
    for (const [id, seq] of changes) if (seq >= (this.#stored.get(id) ?? Infinity)) this.#stored.delete(id)
    if (next >= this.#deps.durability.journal.tip) this.#stored.clear()
    this.#position = next
    if (database.policy.savesPositionAtOnce && missed.length > 0) await this.#savePosition(table)
    return next >= position
  }

  /** A query need not wait for this. An older position only makes the next start read more of the journal. */
  async #savePosition(table: IndexTable): Promise<void> {
    if (this.#savedPosition >= this.#position) return
    await table.savePosition(this.#position, this.#deps.clock.wall())
    this.#savedPosition = this.#position
  }

  #isMissed([id, seq]: Change): boolean {
    return seq > (this.#stored.get(id) ?? 0) && keyOf(this.definition, id) !== undefined
  }

  async #replayAll(
    table: IndexTable,
    dirty: readonly DirtyRow[],
    position: number,
    options: { areNeighbours?: boolean; replacesItems?: boolean } = {},
  ): Promise<void> {
    const { definition } = this
    const asOf = Math.max(position, this.#deps.durability.journal.tip)
    const wanted = new Map(dirty.map((row) => [row.id, row.wanted]))
    const computed = await computeFields(this.#deps, definition, [...wanted.keys()], options)
    const { rows, failures } = await this.#rowsOf(table, computed, asOf)
    await this.#put(table, rows, options)
    if (rows.length > 0) this.tableVersion++
    for (const { id, error } of failures) {
      const problem = indexingProblem(id, error)
      const isDefinitionWrong =
        Fault.is(error) && (error.code === 'definition-differs' || error.code === 'definition-invalid')
      await table.fail(id, wanted.get(id) ?? 0, problem, isDefinitionWrong ? definition.version : undefined)
      this.forgetResults()
      if (this.#problemsLogged++ < problemsLogged)
        this.#deps.warn(`Queries on "${definition.name}" are incomplete: ${problem}`)
    }
  }

  /** Also adds the columns that the rows need. */
  async #rowsOf(
    table: IndexTable,
    entities: Iterable<ComputedFields>,
    asOf: number,
  ): Promise<{ rows: IndexRow[]; failures: { id: string; error: unknown }[] }> {
    const rows: IndexRow[] = []
    const failures: { id: string; error: unknown }[] = []
    for (const entity of entities) {
      if ('error' in entity) {
        failures.push(entity)
        continue
      }
      const { id, seq } = entity
      const fields = withoutFields(entity.fields, this.#source.omitted)
      const names = comparedFields({ spec: this.#source }, fields)
      const hasColumns = names.every((name) => table.fields.has(name)) || (await table.addFields(names))
      try {
        if (!hasColumns)
          throw new Fault('definition-invalid', `an index has at most ${indexFieldsMax} fields`)
        rows.push({
          id,
          seq,
          fields,
          data: fields && encodeFields(this.#deps.durability.codec, id, fields),
          asOf,
        })
      } catch (error) {
        failures.push({ id, error })
      }
    }
    return { rows, failures }
  }
}
