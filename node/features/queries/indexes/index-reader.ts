// Answers queries from one index, once it has the writes that they must see.
import { isCaughtUp } from './entity-index.ts'
import { escapeText } from '../../../../runtime/faults/escape.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { missingKey, typeOfKey } from '../plan/sort-key.ts'
import { pause } from '../../../../runtime/time/pause.ts'
import { shardCount, shardOf } from '../../../../runtime/cluster/placement/shard-of.ts'
import { usedFields } from '../plan/query-plan.ts'
import { FailedEntities } from './failed-entities.ts'
import { MatchFinder } from './find-matches.ts'
import { resultKey } from '../plan/query-text.ts'
import { UnstoredWrites } from './unstored-writes.ts'
import { isIntactRow } from './row-data.ts'
import type { IndexRelease } from './index-signature.ts'
import type { Backlog, EntityIndex, EntityIndexDeps } from './entity-index.ts'
import type { FaultCode } from '../../../../runtime/faults/fault-table.ts'
import type { Found } from '../plan/found.ts'
import type { IndexTable } from './index-table.ts'
import type { QueryPlan } from '../plan/query-plan.ts'

/** Bytes of index fields in one page of a query. */
export const queryBytesMax = 4_194_304
const retryMs = 50
/** During a build, a read reports back this often, because the callers who share it have deadlines of their own. */
const buildWaitMs = 200
/** Another attempt would fail in the same way. */
const finalCodes: ReadonlySet<string> = new Set<FaultCode>([
  'query-invalid',
  'query-too-large',
  'journal-closed',
  'store-denied',
])

/** A node's part of a result. */
export interface Matches extends Found {
  /** The names of the fields that its index has seen. */
  readonly fields: readonly string[]
  /** By condition, the `typesOf` its field. Empty where a match shows that the condition fits. */
  readonly types?: readonly (readonly string[])[] | undefined
  /** No entity at all is in its index. */
  readonly hasNoRows?: boolean | undefined
  /** In an embedded cluster. */
  readonly release?: IndexRelease | undefined
  /** The rows in memory had no part in it, so it shows no uncommitted record of the node's own shards. */
  readonly isFromTable?: boolean | undefined
  /** Null if it is complete. */
  readonly backlog: Backlog | null
}

export class IndexReader {
  readonly index: EntityIndex
  /** Used on a shared store. */
  readonly unstored: UnstoredWrites = new UnstoredWrites()
  readonly #deps: EntityIndexDeps
  readonly #failed: FailedEntities
  /** The last time that the index was found complete. */
  #checked: { shards: string; position: number; atMs: number; table: IndexTable } | undefined = undefined

  constructor(index: EntityIndex, deps: EntityIndexDeps) {
    this.index = index
    this.#deps = deps
    this.#failed = new FailedEntities(deps)
  }

  /** The writes of other types do not matter. */
  get #lastPosition(): number {
    const { journal } = this.#deps.durability
    return Math.min(journal.tip, journal.endOf?.(this.index.definition.name) ?? Infinity)
  }

  /**
   * @param isChecked on a shared store: `unstored` has been told of all writes that the query must see
   * @throws {Fault} `query-too-large`, and those of the database
   */
  async read(plan: QueryPlan, shards: readonly number[], isChecked = false): Promise<Matches> {
    const { clock } = this.#deps
    for (const untilMs = clock.now() + plan.timeoutMs; ;) {
      try {
        const read = async (table: IndexTable): Promise<Matches> => {
          const isComplete =
            isChecked && (await this.unstored.store(table, plan.paths, (writes) => this.index.store(writes)))
          const backlog = isComplete ? null : await this.#backlogOf(table, plan, shards, untilMs)
          return await this.#find(table, plan, shards, backlog)
        }
        const matches = await this.#inCurrentTable(read)
        if (matches.isProvisional !== true || matches.backlog !== null) return matches
        // A full catch-up computes the row that lacks its items.
        this.unstored.reset()
        this.#checked = undefined
        return await this.#inCurrentTable(read)
      } catch (error) {
        // Nodes that create the same table at the same time, for example, fail each other's statements.
        if (clock.now() >= untilMs || (Fault.is(error) && finalCodes.has(error.code))) throw error
        await pause(clock, retryMs)
      }
    }
  }

  /** Reads the table as it is, for a caller that has the writes which it lacks. @throws {Fault} as `read` */
  readAsStored(plan: QueryPlan, shards: readonly number[]): Promise<Matches> {
    return this.index.withTable((table) => this.#find(table, plan, shards, null))
  }

  /** A read that began in a table which the node has left meanwhile would mix its rows with the new table's progress. */
  async #inCurrentTable(read: (table: IndexTable) => Promise<Matches>): Promise<Matches> {
    for (;;) {
      const { tablesLeft } = this.index
      const matches = await this.index.withTable(read)
      if (tablesLeft === this.index.tablesLeft) return matches
    }
  }

  /** What the table still lacks of the query's entities after a full catch-up. */
  async #backlogOf(
    table: IndexTable,
    plan: QueryPlan,
    shards: readonly number[],
    untilMs: number,
  ): Promise<Backlog | null> {
    let backlog = await this.#catchUp(table, plan, shards, untilMs)
    if (backlog?.isUnusable === true && (await table.retryFailedBefore(this.index.definition.version)))
      backlog = await this.#catchUp(table, plan, shards, untilMs)
    if (backlog === null || !isCaughtUp(backlog) || backlog.isUnusable === true) return backlog
    return (await this.#failed.mightMatch(this.index.definition, table, plan, shards)) ? backlog : null
  }

  async #find(
    table: IndexTable,
    plan: QueryPlan,
    shards: readonly number[],
    backlog: Backlog | null,
  ): Promise<Matches> {
    if (usedFields(plan).some((field) => !table.fields.has(field))) await table.loadFields()
    const fields = [...table.fields.keys()]
    if (!isCaughtUp(backlog) && !plan.allowIncomplete) return { rows: [], total: 0, fields, backlog }
    const find = async (): Promise<Found & { shards: readonly number[] }> => ({
      ...(await this.#findIntact(table, plan, shards)),
      shards,
    })
    const { shards: _, ...found } = await ((backlog === null
      ? this.index.results?.through(resultKey(plan, keyOfShards(shards)), plan, find)
      : undefined) ?? find())
    const isEmpty = found.rows.length + found.total + (found.tallies?.length ?? 0) === 0
    const types: string[][] = []
    for (const { field, operator, keys } of plan.conditions) {
      const given = operator === 'contains' ? 'list' : typeOfKey(keys[0] ?? missingKey)
      if (given === undefined || !table.fields.has(field) || !(isEmpty || operator === '<>')) types.push([])
      else types.push(table.holdsOnly(field, given) ? [given] : await table.typesOf(field))
    }
    checkPageBytes(this.index.definition.name, plan, found.rows)
    return { ...found, fields, types, backlog, hasNoRows: isEmpty && !(await table.hasHeldRows()) }
  }

  /** @throws {Fault} `index-failed` */
  async #findIntact(table: IndexTable, plan: QueryPlan, shards: readonly number[]): Promise<Found> {
    const find = (): Promise<Found> => new MatchFinder(this.#deps, table, plan, shards).find()
    const found = await find()
    const damaged = found.rows.filter((row) => !isIntactRow(row))
    if (damaged.length === 0) return found
    const type = this.index.definition.name
    this.#deps.warn(
      `The index of "${type}" has ${damaged.length} damaged rows, which are rebuilt from the journal`,
    )
    await this.index.recompute(damaged.map(({ id }) => ({ id, wanted: 0 })))
    const repaired = await find()
    if (repaired.rows.every(isIntactRow)) return repaired
    // The damage is in a path or in the number of a record, so that no write reaches the row.
    await this.#deps.database.discard?.()
    this.index.reopen()
    throw new Fault('index-failed', `Cannot query "${type}": its index is damaged, and is being rebuilt`, {
      hint: 'Retry. If this happens again, check the disk.',
    })
  }

  async #catchUp(
    table: IndexTable,
    plan: QueryPlan,
    shards: readonly number[],
    untilMs: number,
  ): Promise<Backlog | null> {
    const { clock, durability } = this.#deps
    const { staleMs, paths } = plan
    const [atMs, key] = [clock.now(), keyOfShards(shards)]
    const checked = this.#checked?.shards === key && this.#checked.table === table ? this.#checked : undefined
    if (checked !== undefined && atMs - checked.atMs < staleMs) return null
    const { journal } = durability
    const foundComplete = this.unstored.beginCatchUp(table)
    if (journal.refreshTip !== undefined) await journal.refreshTip()
    const position = this.#lastPosition
    if (checked === undefined || checked.position < position) {
      let isDone = this.index.isBuilt && (await this.index.advance(shards, position))
      if (!isDone && (await this.#refreshKeys(table, plan, shards))) return null
      isDone ||= await this.#advanceUntil(plan, shards, position, untilMs)
      if (isDone && (await this.index.markOvertaken(position)))
        isDone = await this.#advanceUntil(plan, shards, position, untilMs)
      const backlog = await this.index.backlog(shards, position)
      // Without `markOvertaken`, the table may lack an entity that is not marked.
      if (!isDone && this.#deps.database.changesFrom !== undefined)
        return { ...backlog, isListing: backlog.isListing || isCaughtUp(backlog) }
      if (backlog.isListing || (backlog.waiting > 0 && paths === undefined)) return backlog
      if (backlog.waiting > 0) {
        const own = await this.index.backlog(shards, position, paths)
        return own.waiting > 0 ? own : null
      }
    }
    foundComplete()
    this.#checked = { shards: key, position, atMs, table }
    return null
  }

  /** A query with `keys` need not wait for other entities, unless only those can show that it names an unknown field. */
  async #refreshKeys(table: IndexTable, plan: QueryPlan, shards: readonly number[]): Promise<boolean> {
    const own = plan.paths?.filter((path) => shards.includes(shardOf(path)))
    if (own === undefined || !(await this.index.refresh(own))) return false
    return usedFields(plan).every((field) => table.fields.has(field))
  }

  /** @returns whether the shards have reached the position */
  async #advanceUntil(
    plan: QueryPlan,
    shards: readonly number[],
    position: number,
    untilMs: number,
  ): Promise<boolean> {
    const { clock } = this.#deps
    const endMs = this.index.isBuilt ? untilMs : Math.min(untilMs, clock.now() + buildWaitMs)
    while (!(await this.index.advance(shards, position))) {
      if (clock.now() >= endMs) return false
      // A caller that accepts old rows need not wait for a rebuild.
      if (plan.allowIncomplete && (await this.index.backlog(shards, position)).hasOldRows === true)
        return false
    }
    return true
  }
}

function keyOfShards(shards: readonly number[]): string {
  return shards.length === shardCount ? 'all' : String.fromCharCode(...shards)
}

/** @throws {Fault} `query-too-large` */
export function checkPageBytes(type: string, { limit }: QueryPlan, rows: Found['rows']): void {
  if (rows.slice(0, limit).reduce((bytes, { data }) => bytes + data.byteLength, 0) > queryBytesMax)
    throw queryTooLarge(type, `its fields take more than ${queryBytesMax} bytes`)
}

export function queryTooLarge(type: string, problem: string): Fault {
  return new Fault(
    'query-too-large',
    `Cannot return the result of a query on "${escapeText(type, 64)}": ${problem}`,
    {
      hint: 'Give a lower limit, and pass "next" as "after" for the following page.',
    },
  )
}
