// Keeps results for the queries that accept stale ones. They are dropped when they get old, or when the table changes.
import { invariant } from '../../../../runtime/base/invariant.ts'
import { ResultCache } from './result-cache.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { EntityIndex } from '../indexes/entity-index.ts'
import type { Matches } from '../indexes/index-reader.ts'
import type { QueryPlan } from '../plan/query-plan.ts'

export class StaleResults {
  readonly #clock: Clock
  readonly #index: Pick<EntityIndex, 'tableVersion'>
  readonly #results = new ResultCache<Matches>()
  /** Each result was read after this time. */
  #sinceMs: number
  #tableVersion: number

  constructor(clock: Clock, index: Pick<EntityIndex, 'tableVersion'>) {
    this.#index = index
    this.#tableVersion = index.tableVersion
    this.#clock = clock
    this.#sinceMs = clock.now()
  }

  /** Half of `staleMs` is for the time in this cache, and the other half is left to `read`. */
  through(key: string, plan: QueryPlan, read: (plan: QueryPlan) => Promise<Matches>): Promise<Matches> {
    invariant(plan.staleMs > 0, 'An exact query took a stale result')
    const staleMs = plan.staleMs / 2
    const isOld =
      this.#clock.now() - this.#sinceMs >= staleMs || this.#tableVersion !== this.#index.tableVersion
    if (isOld || this.#results.isEmpty) this.clear()
    return this.#results.through(`${staleMs} ${key}`, plan, async () => {
      const matches = await read({ ...plan, staleMs })
      return matches.backlog === null ? matches : { ...matches, isProvisional: true }
    })
  }

  clear(): void {
    this.#results.clear()
    this.#sinceMs = this.#clock.now()
    this.#tableVersion = this.#index.tableVersion
  }
}
