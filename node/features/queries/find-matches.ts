// Runs the statements of a query on one table.
import { allTallies } from './aggregates.ts'
import { isAggregate } from './query-plan.ts'
import { listedMatchesMost, QuerySql } from './query-sql.ts'
import { missingKey, typeOfKey } from './sort-key.ts'
import type { Tally } from './aggregates.ts'
import type { IndexDatabase } from './indexes/index-database.ts'
import type { TableLayout } from './indexes/index-items.ts'
import type { Place, QueryPlan } from './query-plan.ts'
import type { Statement } from './query-sql.ts'

export interface FoundRow extends Place {
  readonly data: Uint8Array
}

export interface Found {
  /** One more than the limit, if there is one. */
  readonly rows: readonly FoundRow[]
  readonly total: number
  readonly tallies?: readonly Tally[] | undefined
  /** The entities behind the total and the tallies, besides those of the rows. Undefined if they are not known. */
  readonly counted?: readonly string[] | undefined
  /** A row's items were being replaced, or it lacks an added field, so the result must not be cached. */
  readonly isProvisional?: boolean
}

type Totals = Pick<Found, 'total' | 'tallies' | 'counted'>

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
    const { limit, orderBy, count, after, until } = this.#plan
    const rows = limit === 0 ? [] : await this.#all<FoundRow>((sql) => sql.rows())
    const hasAllMatches = limit > 0 && rows.length <= limit && after === null && until === undefined
    const totals =
      isAggregate(this.#plan) || (count && !hasAllMatches)
        ? ((await this.#listedTotals()) ?? (await this.#computedTotals()))
        : { total: count ? rows.length : 0, counted: [] }
    return {
      rows: orderBy === null ? rows.map(({ id, data }) => ({ id, data, sort: missingKey })) : rows,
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
    const tally = (ofMembers: boolean): Promise<Tally[]> =>
      this.#all<Tally>((sql) => sql.tallies(ofMembers), isSlow).then(allTallies)
    const [[counted], tallies] = await Promise.all([
      this.#plan.count ? this.#all<{ total: number }>((sql) => sql.count(), isSlow) : [],
      isAggregate(this.#plan) ? tally(false) : undefined,
    ])
    const members = tallies?.every(isScalar) === false ? await tally(true) : []
    return { total: counted?.total ?? 0, tallies: tallies?.filter(isScalar).concat(members) }
  }

  async #all<Row>(write: (sql: QuerySql) => Statement, isSlow = false): Promise<Row[]> {
    const options = { isSlow, abandonedAfterMs: this.#plan.deadlineMs }
    const [sql, values] = write(new QuerySql(this.#layout, this.#plan, this.#shards))
    return await this.#database.all<Row>(sql, values, options)
  }
}

function isScalar({ group = missingKey }: Tally): boolean {
  return typeOfKey(group) !== 'list'
}
