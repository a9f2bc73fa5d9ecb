// Answers the queries of a node without a cluster. It has all shards, and each of its durable records is committed.
import { LoneFollower } from '../freshness/lone-follower.ts'
import { queryText } from '../plan/query-text.ts'
import { ShardSet } from '../plan/shard-set.ts'
import type { Query, QueryResult } from '../../../../runtime/contracts/query.ts'
import type { QueryAccess } from '../plan/query-access.ts'
import type { LocalQueries } from './local-queries.ts'
import type { BackendContext, QueryBackend } from './query-backend.ts'

/** A page with a smaller offset is read with the rows before it, so that it can be cached. */
const skippedRowsLeast = 200

export class LoneQueries implements QueryBackend {
  readonly follower: LoneFollower
  readonly #context: BackendContext
  readonly #local: LocalQueries

  constructor(context: BackendContext, local: LocalQueries) {
    this.#context = context
    this.#local = local
    this.follower = new LoneFollower(context.followed, context.host.durability?.journal)
  }

  async query(type: string, query: Query, access: QueryAccess | undefined): Promise<QueryResult> {
    const { indexes, definitionOf } = this.#context
    const local = this.#local
    const known = access === undefined ? local.recall(type, query, ShardSet.all) : undefined
    if (known !== undefined) return known.result
    // An unknown type is reported before a mistake in its query.
    const mayBeUnknown = access === undefined && indexes !== undefined && local.cacheOf(type) === undefined
    if (mayBeUnknown && queryText(query) !== undefined) definitionOf(type)
    // Access rules and live queries need the skipped rows too.
    const { offset = 0 } = Object(query) as Query
    const skips = offset >= skippedRowsLeast && (access?.mayShow ?? access?.dependsOn) === undefined
    return await local.run({ type, query, access }, ShardSet.all, async (plan) => [
      await local.findShared(
        type,
        skips && plan.limit > offset ? { ...plan, skippable: offset } : plan,
        ShardSet.all,
      ),
    ])
  }

  dropCached(type: string): void {
    this.#local.dropCached(type)
  }
}
