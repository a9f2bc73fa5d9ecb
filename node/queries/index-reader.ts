// Answers queries from one index, once it has the writes that they must see.
import { isCaughtUp } from './entity-index.ts'
import { escapeText } from '../../runtime/escape.ts'
import { Fault } from '../../runtime/fault.ts'
import { missingKey } from './sort-key.ts'
import { pause } from '../../runtime/scheduling/pause.ts'
import type { Backlog, EntityIndex, EntityIndexDeps } from './entity-index.ts'
import type { FoundRow, IndexTable } from './index-table.ts'
import type { QueryPlan } from './query-plan.ts'

/** Bytes of index fields in one page of a query. */
export const queryBytesMax = 4_194_304
const retryMs = 50

/** A node's part of a result. */
export interface Matches {
  readonly rows: readonly FoundRow[]
  readonly total: number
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
    const used = [
      ...plan.conditions.map(({ field }) => field),
      ...(plan.orderBy === null ? [] : [plan.orderBy]),
    ]
    if (used.some((field) => !table.fields.has(field))) await table.loadFields()
    const fields = [...table.fields.keys()]
    if (!isCaughtUp(backlog) && !plan.allowIncomplete) return { rows: [], total: 0, fields, backlog }
    const [found, total] = await Promise.all([
      plan.limit === 0 ? [] : table.select(plan, shards),
      plan.count ? table.count(plan, shards) : 0,
    ])
    const isEmpty = found.length === 0 && total === 0
    const types: string[][] = []
    for (const { field, operator } of plan.conditions)
      types.push(isEmpty || operator === '<>' ? await table.typesOf(field) : [])
    if (found.slice(0, plan.limit).reduce((bytes, { data }) => bytes + data.byteLength, 0) > queryBytesMax)
      throw queryTooLarge(this.index.definition.name, `its fields take more than ${queryBytesMax} bytes`)
    const rows = plan.orderBy === null ? found.map(({ id, data }) => ({ id, data, sort: missingKey })) : found
    const hasNoRows = isEmpty && (await table.anyRow()) === undefined
    return { rows, total, fields, types, backlog, hasNoRows }
  }

  async #catchUp(
    table: IndexTable,
    { staleMs, allowIncomplete }: QueryPlan,
    shards: readonly number[],
    untilMs: number,
  ): Promise<Backlog | null> {
    const { clock, durability } = this.#deps
    const [atMs, key] = [clock.now(), shards.join()]
    const checked = this.#checked?.shards === key && this.#checked.table === table ? this.#checked : undefined
    if (checked !== undefined && atMs - checked.atMs < staleMs) return null
    await durability.journal.refreshTip?.()
    const position = durability.journal.tip
    if (checked?.position !== position) {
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

export function queryTooLarge(type: string, problem: string): Fault {
  return new Fault(
    'query-too-large',
    `Cannot return the result of a query on "${escapeText(type, 64)}": ${problem}`,
    {
      hint: 'Give a lower limit, and pass "next" as "after" for the following page.',
    },
  )
}
