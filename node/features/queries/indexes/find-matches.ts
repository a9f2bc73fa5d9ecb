// Runs the statements of a query on one table.
import { allTallies } from '../plan/aggregates.ts'
import { isAggregate } from '../plan/query-plan.ts'
import { listedMatchesMost, QuerySql } from '../plan/query-sql.ts'
import { missingKey, sortKey, typeOfKey } from '../plan/sort-key.ts'
import type { Tally } from '../plan/aggregates.ts'
import type { IndexDatabase } from './index-database.ts'
import type { TableLayout } from '../plan/index-items.ts'
import type { QueryPlan } from '../plan/query-plan.ts'
import type { Statement } from '../plan/query-sql.ts'
import type { Found, FoundRow } from '../plan/found.ts'

type Totals = Pick<Found, 'total' | 'tallies' | 'counted'>

interface IntegerTally extends Omit<Tally, 'summand'> {
  readonly summand: Uint8Array | null
  readonly integers: number | null
  readonly magnitude: number | null
}

/** Each instance runs one query. */
export class MatchFinder {
  readonly #database: IndexDatabase
  readonly #layout: TableLayout
  readonly #plan: QueryPlan
  readonly #shards: readonly number[]

  constructor(
    deps: { readonly database: IndexDatabase },
    layout: TableLayout,
    plan: QueryPlan,
    shards: readonly number[],
  ) {
    this.#database = deps.database
    this.#layout = layout
    this.#plan = plan
    this.#shards = shards
  }

  /** @throws {Fault} `query-too-large` */
  async find(): Promise<Found> {
    const { limit, orderBy, count, after, until, skippable } = this.#plan
    const rows = limit === 0 ? [] : await this.#all<FoundRow>((sql) => sql.rows())
    const hasAllMatches =
      limit > 0 && rows.length <= limit && after === null && until === undefined && skippable === undefined
    const totals =
      isAggregate(this.#plan) || (count && !hasAllMatches)
        ? ((await this.#listedTotals()) ?? (await this.#computedTotals()))
        : { total: count ? rows.length : 0, counted: [] }
    return {
      rows: orderBy === null ? rows.map(({ id, data }) => ({ id, data, sort: missingKey })) : rows,
      ...(skippable !== undefined && { skipped: skippable }),
      ...totals,
    }
  }

  /** Counts few matches one by one, so that a cache knows whose changes affect the result, and so that most wait for no slow sum. */
  async #listedTotals(): Promise<Totals | undefined> {
    const { paths, conditions, listsCounted } = this.#plan
    // Only a range of one SQL index is sure to reach the limit, or its end, after few rows.
    const isSlow = conditions.some(
      ({ field, operator }) => field !== conditions[0]?.field || operator === 'contains' || operator === '<>',
    )
    if (paths !== undefined || (isSlow && listsCounted !== true)) return undefined
    const matches = await this.#all<Tally & { id: string }>((sql) => sql.matches(false), isSlow)
    if (matches.length > listedMatchesMost) return undefined
    const members = matches.every(isScalar)
      ? []
      : await this.#all<Tally & { id: string }>((sql) => sql.matches(true), isSlow)
    if (members.length > listedMatchesMost) return undefined
    return {
      total: this.#plan.count ? matches.length : 0,
      tallies: isAggregate(this.#plan) ? [...matches.filter(isScalar), ...members] : undefined,
      counted: [...matches, ...members].map(({ id }) => id),
    }
  }

  async #computedTotals(): Promise<Totals> {
    const isSlow = this.#plan.paths === undefined
    const tally = (ofMembers: boolean): Promise<Tally[]> => this.#tallies(ofMembers, isSlow)
    const [[counted], tallies] = await Promise.all([
      this.#plan.count ? this.#all<{ total: number }>((sql) => sql.count(), isSlow) : [],
      isAggregate(this.#plan) ? tally(false) : undefined,
    ])
    const members = tallies?.every(isScalar) === false ? await tally(true) : []
    return { total: counted?.total ?? 0, tallies: tallies?.filter(isScalar).concat(members) }
  }

  async #tallies(ofMembers: boolean, isSlow: boolean): Promise<Tally[]> {
    if (this.#plan.sum !== undefined) {
      const write = (sql: QuerySql): Statement => sql.integerTallies(ofMembers, this.#database.integerTallies)
      const rows = allTallies(await this.#all<IntegerTally>(write, isSlow))
      // Within this bound, every partial sum is exact in any order.
      if (rows.every(({ magnitude }) => (magnitude ?? 0) <= Number.MAX_SAFE_INTEGER))
        return rows.flatMap(talliesOf)
    }
    return allTallies(await this.#all<Tally>((sql) => sql.tallies(ofMembers), isSlow))
  }

  async #all<Row>(write: (sql: QuerySql) => Statement, isSlow = false): Promise<Row[]> {
    const options = { isSlow, abandonedAfterMs: this.#plan.deadlineMs }
    const [sql, values] = write(new QuerySql(this.#layout, this.#plan, this.#shards))
    return await this.#database.all<Row>(sql, values, options)
  }
}

/** The integers of a group count as one match with their sum, and further matches without a value. */
function talliesOf({ group, summand, count, integers }: IntegerTally): Tally[] {
  const place = group && { group }
  if (summand !== null) return [{ ...place, summand, count }]
  const sum = { ...place, summand: sortKey(integers), count: 1 }
  return count === 1 ? [sum] : [sum, { ...place, summand: missingKey, count: count - 1 }]
}

function isScalar({ group = missingKey }: Tally): boolean {
  return typeOfKey(group) !== 'list'
}
