// Wakes the live queries of one type that a write can affect: those that had the entity, and those that match it now.
import { comparePlaces, MatchedRow, MatcherSet, placeOf, queryRowsMax } from '../queries/index.ts'
import { entityPath } from '../../../runtime/contracts/entity-key.ts'
import { tenantOfPath } from '../../../runtime/contracts/tenant-key.ts'
import type { Place, PlanMatcher } from '../queries/index.ts'
import type { QueryResult } from '../../../runtime/contracts/query.ts'
import type { ChangeMonitor } from './change-monitor.ts'

/** The least time between two runs of a live query. */
export const liveQueryIntervalMsMin = 100

export interface LiveQuery {
  readonly matcher: PlanMatcher
  /** The matching entities that its result depends on. Undefined if any may, as before its first result. */
  paths: ReadonlySet<string> | undefined
  /** Set for a full page: other entities do not affect it from a place after this one. */
  end?: Place | undefined
  /** Set while it runs, to collect what changes meanwhile. */
  missed: ReadonlySet<string>[] | undefined
}

type Row = QueryResult['rows'][number]
type ReadRows = (paths: readonly string[]) => Promise<QueryResult>

export class QueryWaker {
  readonly #queries = new Map<LiveQuery, () => void>()
  readonly #matchers = new MatcherSet<LiveQuery>()
  readonly #monitor: ChangeMonitor
  readonly #type: string
  readonly #readRows: ReadRows
  #unlisten: (() => void) | undefined
  #changed = new Set<string>()
  #isRunning = false

  constructor(monitor: ChangeMonitor, type: string, readRows: ReadRows) {
    this.#monitor = monitor
    this.#type = type
    this.#readRows = readRows
  }

  get isEmpty(): boolean {
    return this.#queries.size === 0
  }

  /** Returns a function that removes it. */
  add(query: LiveQuery, wake: () => void): () => void {
    if (this.isEmpty) this.#unlisten = this.#monitor.listen(this.#type, (paths) => this.#noted(paths))
    this.#queries.set(query, wake)
    this.#matchers.add(query)
    return () => {
      this.#matchers.delete(query)
      if (this.#queries.delete(query) && this.isEmpty) this.#unlisten?.()
    }
  }

  #noted(paths: readonly string[] | undefined): void {
    // Running a single query costs no more than reading the rows, unless most writes are beyond its page.
    const isSingle = this.#queries.size === 1 && this.#queries.keys().every(({ end }) => end === undefined)
    if (paths === undefined || isSingle) return this.#wakeAll(paths)
    for (const path of paths) this.#changed.add(path)
    if (!this.#isRunning) void this.#run()
  }

  async #run(): Promise<void> {
    this.#isRunning = true
    while (this.#changed.size > 0 && !this.isEmpty) {
      const changed = this.#changed
      this.#changed = new Set()
      const rows = await this.#rowsOf([...changed]).catch(() => undefined)
      if (rows === undefined) this.#wakeAll([...changed])
      else this.#wakeAffected(changed, rows)
      await new Promise<void>((resolve) => void this.#monitor.clock.after(liveQueryIntervalMsMin, resolve))
    }
    this.#isRunning = false
  }

  async #rowsOf(paths: string[]): Promise<Row[] | undefined> {
    const rows: Row[] = []
    while (paths.length > 0) {
      const result = await this.#readRows(paths.splice(0, queryRowsMax))
      if (!result.isComplete) return undefined
      rows.push(...result.rows)
    }
    return rows
  }

  #wakeAffected(changed: ReadonlySet<string>, rows: readonly Row[]): void {
    const matched = rows.map(
      ({ key, fields }) => new MatchedRow(entityPath({ name: this.#type }, key), fields),
    )
    const including = new Set(
      matched.flatMap((row) => this.#matchers.including(row).filter((query) => !isBeyondEnd(query, row))),
    )
    const concerns = concernOf([...changed])
    for (const [query, wake] of this.#queries) {
      const { paths, missed } = query
      if (!concerns(query)) continue
      if (including.has(query)) wake()
      else if (missed !== undefined) missed.push(changed)
      else if (paths?.isDisjointFrom(changed) !== true) wake()
    }
  }

  /** @param changed undefined if any entity may have changed */
  #wakeAll(changed: readonly string[] | undefined): void {
    const concerns = changed && concernOf(changed)
    for (const [query, wake] of this.#queries) if (concerns?.(query) !== false) wake()
  }
}

/** Returns whether one of these entities is in a query's tenant, if it has one. */
function concernOf(changed: readonly string[]): (query: LiveQuery) => boolean {
  let tenants: ReadonlySet<string> | undefined
  return ({ matcher: { plan } }) =>
    plan.tenant === undefined || (tenants ??= new Set(changed.map(tenantOfPath))).has(plan.tenant)
}

function isBeyondEnd({ matcher: { plan }, end }: LiveQuery, row: MatchedRow): boolean {
  return end !== undefined && comparePlaces(plan, placeOf(plan, row), end) > 0
}
