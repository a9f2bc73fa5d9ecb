// Answers queries from this node's own records: from memory if it can, and otherwise from its table.
//
// On a node without a cluster, that is all. In an embedded cluster, the caller chooses the shards and confirms the read.
import { answerJoin } from '../cache/join-answers.ts'
import { JournalCache } from '../cache/journal-cache.ts'
import { copyResult, queryText, textKey } from '../plan/query-text.ts'
import { SharedReads } from './shared-reads.ts'
import type { Query, QueryResult } from '../../../../runtime/contracts/query.ts'
import type { EntityIndex } from '../indexes/entity-index.ts'
import type { Matches } from '../indexes/index-reader.ts'
import type { IndexRelease } from '../indexes/index-signature.ts'
import type { QueryAccess } from '../plan/query-access.ts'
import type { QueryPlan } from '../plan/query-plan.ts'
import type { ShardSet } from '../plan/shard-set.ts'
import type { BackendContext } from './query-backend.ts'

interface CachedType {
  readonly index: EntityIndex
  readonly cache: JournalCache
  readonly release: IndexRelease
}

export interface Recalled {
  readonly result: QueryResult
  /** No record from this position on has had an effect on the result. Undefined if any may have. */
  readonly end: number | undefined
}

export class LocalQueries {
  readonly #context: BackendContext
  readonly #types = new Map<string, CachedType>()
  readonly #reads: SharedReads<Matches>

  constructor(context: BackendContext) {
    this.#context = context
    this.#reads = new SharedReads(context.host.clock)
  }

  /** Undefined while the table is being built, and with a journal that keeps no recent records. */
  cacheOf(type: string): JournalCache | undefined {
    const cached = this.#types.get(type) ?? this.#open(type)
    return cached?.index.isBuilt === true ? cached.cache : undefined
  }

  /** The result, if memory has it without planning the query. Access rules apply to rows, so there must be none. */
  recall(type: string, query: Query, shards: ShardSet): Recalled | undefined {
    const cache = this.cacheOf(type)
    if (cache?.catchUp(shards) !== true) return undefined
    const joined = answerJoin(cache.rows.memory, type, query, shards)
    if (joined !== undefined) return { result: joined, end: undefined }
    const text = queryText(query)
    if (text === undefined) return undefined
    const key = textKey(text, shards.key)
    const known = cache.results.answerTo(key)
    return known && { result: copyResult(known), end: cache.endOf(key) }
  }

  /** Plans a query, and keeps its result for `recall` if `read` returns a part that memory has cached. */
  async run(
    { type, query, access }: { type: string; query: Query; access: QueryAccess | undefined },
    shards: ShardSet,
    read: (plan: QueryPlan) => Promise<readonly Matches[]>,
  ): Promise<QueryResult> {
    const text = access === undefined ? queryText(query) : undefined
    let parts: readonly Matches[] = []
    const answer = await this.#context.run(type, query, access, async (plan) => {
      plan.text = text
      return (parts = await read(plan))
    })
    const [part] = parts
    if (text === undefined || part === undefined) return answer
    const isKept = this.cacheOf(type)?.results.keepAnswer(textKey(text, shards.key), part.rows, answer)
    return isKept === true ? copyResult(answer) : answer
  }

  /** Reflects every record that was durable before the call, committed or not. */
  async find(type: string, plan: QueryPlan, shards: ShardSet): Promise<Matches> {
    const cache = this.cacheOf(type)
    if (cache === undefined)
      return { ...(await this.#context.readLocal({ type, plan, shards: shards.list })), isFromTable: true }
    const { rows, skipped, total, tallies, counted, fields, types, hasNoRows, isFromTable, backlog } =
      await cache.find(plan, shards)
    const release = this.#types.get(type)?.release
    return { rows, skipped, total, tallies, counted, fields, types, hasNoRows, isFromTable, backlog, release }
  }

  /** Like `find`, but the callers of equal queries share a read. */
  findShared(type: string, plan: QueryPlan, shards: ShardSet): Promise<Matches> {
    return this.#reads.run(`${type} ${shards.key}`, plan, (shared) => this.find(type, shared, shards))
  }

  dropCached(type: string): void {
    this.#types.get(type)?.cache.reset()
  }

  #open(type: string): CachedType | undefined {
    const { host, indexes, decoder, budget, rowBytesMax, readLocal } = this.#context
    const [definition, { durability, clock }] = [decoder.definitionOf(type), host]
    if (definition?.spec.index === undefined || indexes === undefined) return undefined
    const { own, release } = indexes.of(definition)
    const { index } = own
    if (durability?.journal.recent === undefined || !index.isBuilt) return undefined
    const read = async (
      plan: QueryPlan,
      { list: shards }: ShardSet,
      isAsStored: boolean,
    ): Promise<Matches> => {
      // The usual read repeats a failed one, and reports a failure that lasts.
      const stored = isAsStored ? await own.readAsStored(plan, shards).catch(() => undefined) : undefined
      return stored ?? (await readLocal({ type, plan, shards }))
    }
    const { database } = indexes
    const cache = new JournalCache({ index, decoder, durability, database, clock, read, rowBytesMax, budget })
    const cached = { index, cache, release }
    this.#types.set(type, cached)
    return cached
  }
}
