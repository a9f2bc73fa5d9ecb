// Answers the queries of a node without a cluster. It has all shards, and each of its durable records is committed.
import { LoneFollower } from '../freshness/lone-follower.ts'
import { queryText } from '../query-text.ts'
import { ShardSet } from '../shard-set.ts'
import type { Query, QueryResult } from '../../../../runtime/contracts/query.ts'
import type { QueryAccess } from '../queries.ts'
import type { LocalQueries } from './local-queries.ts'
import type { BackendContext, QueryBackend } from './query-backend.ts'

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
    return await local.run({ type, query, access }, ShardSet.all, async (plan) => [
      await local.findShared(type, plan, ShardSet.all),
    ])
  }

  dropCached(type: string): void {
    this.#local.dropCached(type)
  }
}
