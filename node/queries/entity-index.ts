// Keeps the table of one entity type's index in step with the journal.
import { decodeKey } from '../../runtime/entity-key.ts'
import { describeThrown } from '../../runtime/thrown.ts'
import { indexSignature, initialFields } from './index-signature.ts'
import { hasTrait } from '../../runtime/faults/declaration.ts'
import { Fault } from '../../runtime/fault.ts'
import { tablePrefix } from './index-table.ts'
import { indexFieldsMax } from './query-sql.ts'
import { ResultCache } from './result-cache.ts'
import { comparedFields, indexFieldsOf, rowFields } from '../../runtime/durable/state/index-fields.ts'
import { Mutex } from '../../runtime/scheduling/mutex.ts'
import { openIndexTable } from './index-catalog.ts'
import { journalSource, rebuildState } from '../../runtime/durable/state/replay.ts'
import type { JournalHead } from '../../runtime/contracts/journal.ts'
import type { Replay } from '../../runtime/durable/state/replay.ts'
import type { ActorDefinition } from '../../runtime/definition.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { Durability } from '../../runtime/durable/durable-context.ts'
import type { IndexDatabase } from './index-database.ts'
import type { IndexFields, IndexUpdate } from '../../runtime/contracts/query.ts'
import type { Found } from './find-matches.ts'
import type { EntityWrite } from './freshness/change-follower.ts'
import type { IndexRow, IndexTable } from './index-table.ts'
import type { Random } from '../../runtime/contracts/random.ts'

const readAttempts = 3
/** A bug in `index` may fail every entity. */
const problemsLogged = 100
const listedAtOnce = 2_000
const replayedAtOnce = 256
/** Updates that wait for the database. Further ones are replayed from the journal. */
const updatesMax = 50_000
const comparedRowsMost = 200

export interface EntityIndexDeps {
  readonly database: IndexDatabase
  readonly durability: Durability
  readonly clock: Clock
  readonly random: Random
  warn(message: string): void
}

/** The entities that a table does not reflect yet. */
export interface Backlog {
  readonly waiting: number
  /** How many of them cannot be indexed. A node of version 0.2.0 leaves this out. */
  readonly failed?: number
  /** The stored entities have not all been counted. */
  readonly isListing: boolean
  /** Why one of them cannot be indexed. */
  readonly problem: string | null
  /** The definition cannot index its type, as opposed to some odd entities. */
  readonly isUnusable?: boolean
  /** Some waiting entities have the rows that an earlier release computed. */
  readonly hasOldRows?: boolean
}

/** Whether waiting would not help: all entities that can be indexed are. */
export function isCaughtUp(backlog: Backlog | null): boolean {
  return backlog === null || (!backlog.isListing && backlog.waiting === backlog.failed)
}

export class EntityIndex {
  readonly definition: ActorDefinition
  /** Undefined on a shared store. */
  readonly results: ResultCache<Found> | undefined
  readonly #deps: EntityIndexDeps
  readonly #mutex = new Mutex()
  #table: IndexTable | undefined = undefined
  #updates = new Map<string, IndexUpdate>()
  /** The sequence numbers of the last updates that were stored, which need no mark, until the marks pass them. */
  readonly #stored = new Map<string, number>()
  /** Records before this position are marked. */
  #position = 0
  #savedPosition = 0
  #isListed = false
  /** The last path that a rebuild has replayed; undefined if none is going on. */
  #rebuiltTo: string | undefined = undefined
  #problemsLogged = 0
  /** No row of the table is dirty or has failed, which saves asking for them. Never set on a shared store. */
  #isClean = false

  constructor(definition: ActorDefinition, deps: EntityIndexDeps) {
    this.definition = definition
    this.#deps = deps
    this.results = deps.database.isShared ? undefined : new ResultCache()
  }

  /** Call after the table has changed in another way than through this class. */
  forgetResults(): void {
    this.results?.clear()
    this.#isClean = false
  }

  isCompleteAt(position: number): boolean {
    return this.#isClean && this.#position >= position
  }

  update(update: IndexUpdate): void {
    if (this.#updates.size < updatesMax) this.#updates.set(update[0], update)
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
      if (!this.#deps.database.isShared) await this.#savePosition(table)
    })
  }

  /**
   * Does one batch of the work that brings these shards up to a position.
   * @param isBackground also stores the updates beyond that position
   * @returns whether there was none left
   */
  advance(shards: readonly number[], position: number, isBackground = false): Promise<boolean> {
    return this.#exclusively(async (table) => {
      // An earlier caller has done the work meanwhile.
      if (this.isCompleteAt(position) && !isBackground) return true
      await this.#flush(table)
      if (!(await this.#markChanges(table, position)) || !(await this.#markStored(table))) return false
      if (isBackground) await this.#savePosition(table)
      if (isBackground && this.#deps.database.isShared) table.forgetTypes()
      if (this.#isClean) return true
      if (!(await this.#rebuildSome(table, shards, position))) return false
      const dirty = await table.dirty(shards, position, replayedAtOnce)
      await this.#replayAll(table, dirty, position)
      if (dirty.length === replayedAtOnce) return false
      this.#isClean = !this.#deps.database.isShared && (await table.isClean())
      return true
    })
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
      const outcomes = await Promise.allSettled(
        writes
          .filter(isMissing)
          .map(async ({ path, seq, fields }) =>
            fields === undefined
              ? await this.#replayedRow(table, path, 0)
              : await this.#rowWithColumns(table, [path, seq, fields], 0),
          ),
      )
      const rows = outcomes.flatMap((outcome) => (outcome.status === 'fulfilled' ? outcome.value : []))
      await table.put(rows, found)
      for (const { id, seq } of rows) this.#stored.set(id, seq)
      return rows.length === outcomes.length && found.values().every(({ dirty }) => dirty >= 0)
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
    return this.withTable(async (table) => ({
      ...(this.#isClean
        ? { waiting: 0, failed: 0, problem: null }
        : await table.backlog(shards, position, paths)),
      isListing: !this.#isListed || this.#position < position,
    }))
  }

  #exclusively<T>(task: (table: IndexTable) => Promise<T>): Promise<T> {
    return this.withTable((table) => this.#mutex.run(() => task(table)))
  }

  async #open(): Promise<IndexTable> {
    if (this.#table !== undefined) return this.#table
    const { database, durability, clock, random } = this.#deps
    const { name: type } = this.definition
    await durability.journal.refreshTip?.()
    const table = await openIndexTable(database, {
      type,
      signature: indexSignature(this.definition),
      name: `${tablePrefix}${Math.floor(random.next() * 2 ** 52).toString(36)}`,
      position: durability.journal.tip,
      nowMs: clock.wall(),
      fields: initialFields(this.definition),
      orders: this.definition.spec.orders,
      fieldsOf: (id) => this.#fieldsOf(id),
    })
    this.forgetResults()
    this.#stored.clear()
    this.#position = this.#savedPosition = 0
    this.#isListed = false
    this.#table = table
    return table
  }

  async #fieldsOf(id: string): Promise<string[]> {
    try {
      return comparedFields(
        this.definition,
        indexFieldsOf(this.definition, (await this.#storedState(id)).state),
      )
    } catch {
      return []
    }
  }

  async #addColumns(table: IndexTable, names: readonly string[]): Promise<void> {
    if (!(await table.addFields(names)))
      throw new Fault('definition-invalid', `an index has at most ${indexFieldsMax} fields`)
  }

  async #put(table: IndexTable, rows: readonly IndexRow[]): Promise<void> {
    const { results } = this
    if (rows.length === 0) return
    if (results === undefined) return await table.put(rows)
    await results.during(async () => {
      // Comparing costs a read of each row, which a flood of writes does not repay.
      if (rows.length > comparedRowsMost) results.clear()
      if (results.isEmpty) return await table.put(rows)
      const stored = await table.rowsOf(rows.map(({ id }) => id))
      await table.put(rows, stored)
      for (const { id, fields } of rows) {
        const { data = null, dirty = 0 } = stored.get(id) ?? {}
        const before = data && (this.#deps.durability.codec.decode(data).events?.[0]?.[1] as IndexFields)
        results.changed(id, [dirty < 0 ? null : before, fields], [...table.fields.keys()])
      }
    })
  }

  async #flush(table: IndexTable): Promise<void> {
    const updates = this.#updates
    if (updates.size === 0) return
    this.#updates = new Map()
    const rows: IndexRow[] = []
    for (const [id, seq, fields] of updates.values()) {
      if (this.#keyOf(id) === undefined) continue
      try {
        const names = comparedFields(this.definition, fields)
        if (names.some((name) => !table.fields.has(name))) await this.#addColumns(table, names)
        rows.push(this.#rowOf(id, seq, fields, 0))
      } catch {
        // The replay meets the same problem, and reports it.
      }
    }
    await this.#put(table, rows)
    if (this.#stored.size > updatesMax) this.#stored.clear()
    for (const { id, seq } of rows) this.#stored.set(id, seq)
  }

  /** @returns whether all records before the position are marked */
  async #markChanges(table: IndexTable, position: number): Promise<boolean> {
    const { database } = this.#deps
    if (this.#position < position && (database.isShared || this.#position === 0)) {
      this.#savedPosition = (await table.progress()).position
      this.#position = Math.max(this.#position, this.#savedPosition)
    }
    if (this.#position >= position) return true
    const { changes, next } = await database.changes(this.definition.name, this.#position, position)
    // Updates that have arrived meanwhile save replaying their entities.
    await this.#flush(table)
    const missed = changes.filter(
      ([id, seq]) => seq > (this.#stored.get(id) ?? 0) && this.#keyOf(id) !== undefined,
    )
    if (missed.length > 0) this.#isClean = false
    await table.mark(missed)
    for (const [id, seq] of changes) if (seq >= (this.#stored.get(id) ?? Infinity)) this.#stored.delete(id)
    if (next >= this.#deps.durability.journal.tip) this.#stored.clear()
    this.#position = next
    // On a shared store, queries would contend for that row.
    if (!database.isShared && missed.length > 0) await this.#savePosition(table)
    return next >= position
  }

  /** A query need not wait for this. An older position only makes the next start read more of the journal. */
  async #savePosition(table: IndexTable): Promise<void> {
    if (this.#savedPosition >= this.#position) return
    await table.savePosition(this.#position, this.#deps.clock.wall())
    this.#savedPosition = this.#position
  }

  /** @returns whether all entities that were stored before the table existed are marked */
  async #markStored(table: IndexTable): Promise<boolean> {
    if (this.#isListed) return true
    const { listed } = await table.progress()
    if (listed === null) return (this.#isListed = true)
    this.#rebuiltTo = ''
    const heads = await this.#deps.durability.journal.heads(listed, listedAtOnce)
    const own = heads.filter(({ id }) => id.startsWith(`${this.definition.name}/`))
    await table.mark(own.filter(({ id }) => this.#keyOf(id) !== undefined).map(({ id, seq }) => [id, seq, 1]))
    this.#isListed = own.length < listedAtOnce
    await table.saveListed(listed, this.#isListed ? null : (own.at(-1)?.id ?? null))
    return this.#isListed
  }

  /**
   * Goes through a new table in path order, in which neighbours share their pages in the table and in the journal's index.
   * @returns whether it has reached the last batch, which it leaves to the search for dirty rows
   */
  async #rebuildSome(table: IndexTable, shards: readonly number[], position: number): Promise<boolean> {
    if (this.#rebuiltTo === undefined) return true
    const dirty = await table.dirtyAfter(this.#rebuiltTo, shards, replayedAtOnce)
    this.#rebuiltTo = dirty[replayedAtOnce - 1]?.id
    if (this.#rebuiltTo === undefined) return true
    await this.#replayAll(table, dirty, position, { areNeighbours: true })
    return false
  }

  async #replayAll(
    table: IndexTable,
    dirty: readonly { id: string; wanted: number }[],
    position: number,
    { areNeighbours = false } = {},
  ): Promise<void> {
    const { journal } = this.#deps.durability
    const asOf = Math.max(position, journal.tip)
    const listed = areNeighbours ? await journal.heads(dirty[0]?.id, dirty.length) : []
    const heads = new Map(listed.map((head) => [head.id, head]))
    const rows = await Promise.all(dirty.map((row) => this.#replay(table, row, asOf, heads.get(row.id))))
    await this.#put(table, rows.flat())
  }

  async #replay(
    table: IndexTable,
    { id, wanted }: { id: string; wanted: number },
    asOf: number,
    head: JournalHead | undefined,
  ): Promise<IndexRow[]> {
    const { definition } = this
    try {
      return [await this.#replayedRow(table, id, asOf, head)]
    } catch (error) {
      if (Fault.is(error) && hasTrait(error, 'storage')) throw error
      const problem = `"${id}" cannot be indexed: ${describeThrown(error).message}`
        .toWellFormed()
        .replaceAll('\0', '')
      const isDefinitionWrong =
        Fault.is(error) && (error.code === 'definition-differs' || error.code === 'definition-invalid')
      await table.fail(id, wanted, problem, isDefinitionWrong ? definition.version : undefined)
      this.forgetResults()
      if (this.#problemsLogged++ < problemsLogged)
        this.#deps.warn(`Queries on "${definition.name}" are incomplete: ${problem}`)
      return []
    }
  }

  async #replayedRow(table: IndexTable, id: string, asOf: number, head?: JournalHead): Promise<IndexRow> {
    const { seq, hasData, state } = await this.#storedState(id, head)
    return await this.#rowWithColumns(
      table,
      [id, seq, hasData ? indexFieldsOf(this.definition, state) : null],
      asOf,
    )
  }

  async #rowWithColumns(table: IndexTable, [id, seq, fields]: IndexUpdate, asOf: number): Promise<IndexRow> {
    const names = comparedFields(this.definition, fields)
    if (names.some((name) => !table.fields.has(name))) await this.#addColumns(table, names)
    return this.#rowOf(id, seq, fields, asOf)
  }

  async #storedState(id: string, head?: JournalHead): Promise<Replay> {
    const { definition } = this
    const { journal, codec } = this.#deps.durability
    const actor = { definition, id, fresh: () => definition.spec.state?.(this.#keyOf(id)) }
    for (let attempt = 0; attempt < readAttempts; attempt++) {
      const replay = await rebuildState(
        actor,
        codec,
        journalSource(journal, id, attempt === 0 ? head : undefined),
      )
      // A record can be read before its replicas have it, and is lost if they never do.
      if ((await journal.settled?.([id])) !== false) return replay
    }
    throw new Error('its last records are not replicated')
  }

  #rowOf(id: string, seq: number, fields: IndexFields | null, asOf: number): IndexRow {
    const bytes =
      fields && this.#deps.durability.codec.encode({ events: [['', rowFields(fields), 0]] }, `index "${id}"`)
    return { id, seq, fields, data: bytes && Uint8Array.from(bytes), asOf }
  }

  /** Undefined for a descendant or a stream of keys. */
  #keyOf(id: string): string | undefined {
    const { name } = this.definition
    return id.startsWith(`${name}/`) ? decodeKey(id.slice(name.length + 1)) : undefined
  }
}
