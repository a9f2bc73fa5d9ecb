// Answers queries from one index, once it has the writes that they must see.
import { isCaughtUp } from './entity-index.ts'
import { escapeText } from '../../runtime/escape.ts'
import { Fault } from '../../runtime/fault.ts'
import { missingKey, typeOfKey } from './sort-key.ts'
import { pause } from '../../runtime/scheduling/pause.ts'
import { shardCount } from '../../runtime/cluster/placement/shard-of.ts'
import { usedFields } from './query-plan.ts'
import type { Backlog, EntityIndex, EntityIndexDeps } from './entity-index.ts'
import type { Found, IndexTable } from './index-table.ts'
import type { QueryPlan } from './query-plan.ts'

/** Bytes of index fields in one page of a query. */
export const queryBytesMax = 4_194_304
const retryMs = 50

/** A node's part of a result. */
export interface Matches extends Found {
  /** The names of the fields that its index has seen. */
  readonly fields: readonly string[]
  /** By condition, the `typesOf` its field. Empty where a match shows that the condition fits. */
  readonly types?: readonly (readonly string[])[]
  /** No entity at all is in its index. */
  readonly hasNoRows?: boolean
  /** Null if it is complete. */
  readonly backlog: Backlog | null
}

export class IndexReader {
  readonly index: EntityIndex
  readonly #deps: EntityIndexDeps
  /** The last time that the index was found complete. */
  #checked: { shards: string; position: number; atMs: number; table: IndexTable } | undefined = undefined

  constructor(index: EntityIndex, deps: EntityIndexDeps) {
    this.index = index
    this.#deps = deps
  }

  /** Whether the index of a lone node is known to have every write. */
  get isCurrent(): boolean {
    return this.index.isCompleteAt(this.#lastPosition)
  }

  /** The writes of other types do not matter. */
  get #lastPosition(): number {
    const { journal } = this.#deps.durability
    return Math.min(journal.tip, journal.endOf?.(this.index.definition.name) ?? Infinity)
  }

  /** @throws {Fault} `query-too-large`, and those of the database */
  async read(plan: QueryPlan, shards: readonly number[]): Promise<Matches> {
    const { clock } = this.#deps
    for (const untilMs = clock.now() + plan.timeoutMs; ;) {
      try {
        return await this.index.withTable((table) => this.#read(table, plan, shards, untilMs))
      } catch (error) {
        // Nodes that create the same table at the same time, for example, fail each other's statements.
        if (clock.now() >= untilMs || (Fault.is(error) && /^query-|-(closed|denied)$/.test(error.code)))
          throw error
        await pause(clock, retryMs)
      }
    }
  }

  async #read(
    table: IndexTable,
    plan: QueryPlan,
    shards: readonly number[],
    untilMs: number,
  ): Promise<Matches> {
    let backlog = await this.#catchUp(table, plan, shards, untilMs)
    if (backlog?.isUnusable === true && (await table.retryFailedBefore(this.index.definition.version)))
      backlog = await this.#catchUp(table, plan, shards, untilMs)
    if (usedFields(plan).some((field) => !table.fields.has(field))) await table.loadFields()
    const fields = [...table.fields.keys()]
    if (!isCaughtUp(backlog) && !plan.allowIncomplete) return { rows: [], total: 0, fields, backlog }
    const find = (): Promise<Found> => table.find(plan, shards)
    const found = await ((backlog === null
      ? this.index.results?.through(plan, keyOf(shards), find)
      : undefined) ?? find())
    const isEmpty = found.rows.length + found.total + (found.tallies?.length ?? 0) === 0
    const types: string[][] = []
    for (const { field, operator, keys } of plan.conditions) {
      const given = operator === 'contains' ? 'list' : typeOfKey(keys[0] ?? missingKey)
      if (given === undefined || !table.fields.has(field) || !(isEmpty || operator === '<>')) types.push([])
      else types.push(table.holdsOnly(field, given) ? [given] : await table.typesOf(field))
    }
    if (
      found.rows.slice(0, plan.limit).reduce((bytes, { data }) => bytes + data.byteLength, 0) > queryBytesMax
    )
      throw queryTooLarge(this.index.definition.name, `its fields take more than ${queryBytesMax} bytes`)
    return { ...found, fields, types, backlog, hasNoRows: isEmpty && !(await table.hasHeldRows()) }
  }

  async #catchUp(
    table: IndexTable,
    { staleMs, allowIncomplete }: QueryPlan,
    shards: readonly number[],
    untilMs: number,
  ): Promise<Backlog | null> {
    const { clock, durability } = this.#deps
    const [atMs, key] = [clock.now(), keyOf(shards)]
    const checked = this.#checked?.shards === key && this.#checked.table === table ? this.#checked : undefined
    if (checked !== undefined && atMs - checked.atMs < staleMs) return null
    const { journal } = durability
    if (journal.refreshTip !== undefined) await journal.refreshTip()
    const position = this.#lastPosition
    if (checked === undefined || checked.position < position) {
      let isDone = await this.index.advance(shards, position)
      // A caller that accepts old rows need not wait for a rebuild.
      if (!isDone && allowIncomplete)
        isDone = (await this.index.backlog(shards, position)).hasOldRows === true
      while (!isDone && clock.now() < untilMs) isDone = await this.index.advance(shards, position)
      const backlog = await this.index.backlog(shards, position)
      if (backlog.waiting > 0 || backlog.isListing) return backlog
    }
    this.#checked = { shards: key, position, atMs, table }
    return null
  }
}

function keyOf(shards: readonly number[]): string {
  return shards.length === shardCount ? 'all' : shards.join()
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
