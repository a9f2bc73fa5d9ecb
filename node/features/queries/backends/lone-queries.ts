// Answers the queries of a node without a cluster, from memory if it can, and otherwise from its own table.
import { formatLevels } from '../../../../runtime/format-level.ts'
import { answerJoin } from '../freshness/join-answers.ts'
import { JournalCache } from '../freshness/journal-cache.ts'
import { LoneFollower } from '../freshness/lone-follower.ts'
import { copyResult, queryText } from '../query-text.ts'
import { allShards } from '../shard-owners.ts'
import { SharedReads } from '../shared-reads.ts'
import type { Query, QueryResult } from '../../../../runtime/contracts/query.ts'
import type { EntityIndex } from '../indexes/entity-index.ts'
import type { Matches } from '../indexes/index-reader.ts'
import type { QueryAccess } from '../queries.ts'
import type { QueryPlan } from '../query-plan.ts'
import type { BackendContext, QueryBackend } from './query-backend.ts'

export class LoneQueries implements QueryBackend {
  /** Lowered by tests, so that rows are evicted. */
  static rowBytesMax: number | undefined = undefined
  readonly follower: LoneFollower
  readonly #context: BackendContext
  readonly #caches = new Map<string, { readonly index: EntityIndex; readonly cache: JournalCache }>()
  readonly #reads: SharedReads<Matches>

  constructor(context: BackendContext) {
    this.#context = context
    this.follower = new LoneFollower(context.followed, context.host.durability?.journal)
    this.#reads = new SharedReads(context.host.clock)
  }

  async query(type: string, query: Query, access: QueryAccess | undefined): Promise<QueryResult> {
    const { host, indexes, definitionOf, run, readLocal } = this.#context
    const cache = this.#cacheOf(type)
    const isCurrent = access === undefined && cache?.catchUp() === true
    const mayJoin = isCurrent && host.formatLevel() >= formatLevels.richQueries
    const joined = mayJoin ? answerJoin(cache.rows.memory, type, query) : undefined
    if (joined !== undefined) return joined
    const text = access === undefined ? queryText(query) : undefined
    // An unknown type is reported before a mistake in its query.
    if (cache === undefined && text !== undefined && indexes !== undefined) definitionOf(type)
    const known = isCurrent && text !== undefined ? cache.results.answerTo(text) : undefined
    if (known !== undefined) return copyResult(known)
    let part: Matches | undefined
    const answer = await run(type, query, access, async (plan) => {
      plan.text = text
      part = await this.#reads.run(type, plan, (shared) => {
        // A caller that accepts a stale result would rather not wait for the table's catch-up.
        const found = shared.staleMs === 0 ? this.#cacheOf(type)?.find(shared) : undefined
        return found ?? readLocal({ type, plan: shared, shards: allShards })
      })
      return [part]
    })
    if (text === undefined || part === undefined) return answer
    return cache?.results.keepAnswer(text, part.rows, answer) === true ? copyResult(answer) : answer
  }

  dropCached(type: string): void {
    this.#caches.get(type)?.cache.reset()
  }

  /** Call when the node has joined a cluster. */
  close(): void {
    for (const { index } of this.#caches.values()) index.listener = undefined
    this.#caches.clear()
  }

  /** Undefined while the table is being built, and with a journal that keeps no recent records. */
  #cacheOf(type: string): JournalCache | undefined {
    const known = this.#caches.get(type)
    if (known !== undefined) return known.index.isBuilt ? known.cache : undefined
    const { host, indexes, decoder, readLocal } = this.#context
    const [definition, { durability }] = [decoder.definitionOf(type), host]
    if (definition?.spec.index === undefined || indexes === undefined) return undefined
    const { own } = indexes.of(definition)
    const { index } = own
    if (durability?.journal.recent === undefined || !index.isBuilt) return undefined
    const read = async (given: QueryPlan, isAsStored: boolean): Promise<Matches> => {
      const plan = { ...given, isKeptByCaller: true }
      // The usual read repeats a failed one, and reports a failure that lasts.
      const stored = isAsStored ? await own.readAsStored(plan, allShards).catch(() => undefined) : undefined
      return stored ?? (await readLocal({ type, plan, shards: allShards }))
    }
    const { rowBytesMax } = LoneQueries
    const cache = new JournalCache({
      index,
      decoder,
      durability,
      database: indexes.database,
      read,
      rowBytesMax,
    })
    this.#caches.set(type, { index, cache })
    return cache
  }
}
