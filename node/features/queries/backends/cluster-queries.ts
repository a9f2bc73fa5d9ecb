// Answers the queries of a node in a cluster: from its cached results after a check, and otherwise from a `ClusterSource`.
import { entityPath } from '../../../../runtime/contracts/entity-key.ts'
import { ClusterCache } from '../cache/cluster-cache.ts'
import { copyResult, queryText, resultKey } from '../plan/query-text.ts'
import { SharedReads } from './shared-reads.ts'
import type { Query, QueryResult } from '../../../../runtime/contracts/query.ts'
import type { ChangeFollower } from '../cache/change-follower.ts'
import type { ClusterResult } from '../cache/cluster-cache.ts'
import type { QueryAccess } from '../plan/query-access.ts'
import type { QueryPlan } from '../plan/query-plan.ts'
import type { BackendContext, QueryBackend } from './query-backend.ts'

/** How long a cache waits for the rows of changed entities before it drops what they may affect. */
const lookupMs = 1_000

/** Where the rows are: with the owners of the shards, or in a shared store. */
export interface ClusterSource {
  readonly follower: ChangeFollower
  /** Whether a read needs a check even if no cached result is used. */
  readonly readsAfterCheck: boolean
  /** Called before the first read of a type. */
  open(type: string): void
  /** @param isChecked the follower has reported all writes that the query must see */
  read(type: string, plan: QueryPlan, isChecked: boolean): Promise<ClusterResult>
  /** Like `read` after a check, and may use memory of its own. */
  readFollowed(type: string, plan: QueryPlan): Promise<ClusterResult>
  dropCached(type: string): void
}

export class ClusterQueries implements QueryBackend {
  readonly follower: ChangeFollower
  readonly #context: BackendContext
  readonly #source: ClusterSource
  readonly #caches = new Map<string, ClusterCache>()
  readonly #reads: SharedReads<ClusterResult>

  constructor(context: BackendContext, source: ClusterSource) {
    this.#context = context
    this.#source = source
    this.follower = source.follower
    this.#reads = new SharedReads(context.host.clock)
  }

  async query(type: string, query: Query, access: QueryAccess | undefined): Promise<QueryResult> {
    const text = access === undefined ? queryText(query) : undefined
    const cache = this.#caches.get(type)
    const cachedPlan = text === undefined ? undefined : cache?.results.planOf(text)
    const isValidated = cachedPlan !== undefined && (await cache?.validate(cachedPlan)) === true
    const known = text !== undefined && isValidated ? cache?.results.answerTo(text) : undefined
    if (known !== undefined) return copyResult(known)
    let result: ClusterResult | undefined
    const answer = await this.#context.run(type, query, access, async (plan) => {
      // The rows of changed entities are looked up once.
      const isRepeatable = access?.paths === undefined
      plan.text = text
      result = await this.read(type, plan, { isValidated, isRepeatable })
      return result.parts
    })
    if (text === undefined || result === undefined) return answer
    this.#cacheOf(type).results.keepAnswer(text, result.rows, answer)
    return copyResult(answer)
  }

  /** @param how `isValidated`: a check for this plan has begun after the query's call */
  read(
    type: string,
    plan: QueryPlan,
    how = { isValidated: false, isRepeatable: true },
  ): Promise<ClusterResult> {
    return this.#reads.run(type, plan, (shared, hasWaited) =>
      this.#readThroughCache(type, shared, { ...how, isValidated: how.isValidated && !hasWaited }),
    )
  }

  dropCached(type: string): void {
    this.#caches.get(type)?.reset()
    this.#source.dropCached(type)
  }

  async #readThroughCache(
    type: string,
    plan: QueryPlan,
    { isValidated, isRepeatable }: { readonly isValidated: boolean; readonly isRepeatable: boolean },
  ): Promise<ClusterResult> {
    const cache = this.#cacheOf(type)
    const key = resultKey(plan, 'all')
    const needsCheck = this.#source.readsAfterCheck || cache.results.planOf(key) !== undefined
    const isChecked = isValidated || !needsCheck || (await cache.validate(plan))
    if (!isChecked || !isRepeatable || !this.follower.covers(type, plan))
      return await this.#source.read(type, plan, isChecked)
    const exact = { ...plan, staleMs: 0, listsCounted: plan.paths === undefined }
    const result = await cache.results.through(key, plan, () => this.#source.readFollowed(type, exact))
    // The sooner a check follows a large count, the likelier it is that new entities can be added to the count.
    if (
      result.counted === undefined &&
      plan.paths === undefined &&
      result.precedesReportedWrites?.() === false
    )
      await this.follower.check(type, {})
    return result
  }

  #cacheOf(type: string): ClusterCache {
    const known = this.#caches.get(type)
    if (known !== undefined) return known
    const { definitionOf, decoder, followed } = this.#context
    const definition = definitionOf(type)
    const cache = new ClusterCache({
      pool: this.#context.budget.pool,
      definition,
      follower: this.follower,
      codec: decoder.codec,
      readRows: async (paths) => {
        const { rows, isComplete } = await this.query(type, { timeoutMs: lookupMs }, { paths })
        return isComplete
          ? new Map(rows.map(({ key, fields }) => [entityPath(definition, key), fields]))
          : undefined
      },
    })
    this.#caches.set(type, cache)
    followed.listen(type, cache)
    this.#source.open(type)
    return cache
  }
}
