// What other folders use of queries. Loads the code of indexes when the first one is used, so that other nodes pay nothing for it.
import { expired, within } from '../../../runtime/time/timeout.ts'
import { findUnindexed, indexShards, indexShardsCall } from './indexes/handoff-indexes.ts'
import { ownDecisions, decisionsCall } from '../changes/whole-transactions.ts'
import { CachePool } from '../../platform/memory/cache-pool.ts'
import { memoryBudget } from '../../platform/memory/memory-budget.ts'
import { SystemClock } from '../../platform/system/system-clock.ts'
import { queryCall, tenureQueryCall } from './backends/owner-calls.ts'
import { committedRowsCall, writesCall } from './freshness/freshness-calls.ts'
import { changedPathsCall, walkCall } from '../changes/change-calls.ts'
import type { EntityChange } from '../changes/entity-changes.ts'
import type { IndexDatabase } from './indexes/index-database.ts'
import type * as sqlite from './indexes/sqlite/sqlite-database.ts'
import type * as choice from './indexes/versions/table-choice.ts'
import type { Backlog } from './indexes/entity-index.ts'
import type { QueryAccess } from './plan/query-access.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { Indexer, IndexUpdate, Query, QueryResult } from '../../../runtime/contracts/query.ts'
import type { NodeQueries, NodeQueriesDeps } from './node-queries.ts'
import type { WholeDeps } from '../changes/whole-transactions.ts'
import type { EntityPage, WalkRequest } from '../changes/change-calls.ts'
import type { PeerCall } from '../../cluster/peer-calls/peer-call.ts'

export { changesPerCheck, typeOf } from './indexes/entity-write.ts'
export { sharedTablesPolicy } from './indexes/index-policy.ts'
export { decodedRecordBytes, type ChangedRecord } from './indexes/record-writes.ts'
export { decodeFields, encodeFields, isIntactRow, withoutFields } from './indexes/row-data.ts'
export { MatchedRow, MatcherSet, placeOf, PlanMatcher } from './plan/plan-matcher.ts'
export { seesAllRows, type QueryAccess } from './plan/query-access.ts'
export * from './plan/query-plan.ts'
export { indexFieldsMax } from './plan/query-sql.ts'
export { missingKey, sortKey } from './plan/sort-key.ts'
export type { FollowedTypes } from './cache/change-follower.ts'
export type * from './indexes/index-database.ts'
export type { IndexRow } from './indexes/index-table.ts'
export type { IndexStore } from './indexes/stored-states.ts'
export type { TableChoice } from './indexes/versions/table-choice.ts'
export type { SqlValue } from './plan/index-items.ts'

const progressWaitMs = 1_000

/** For the check of a release, which reads tables without a node. */
export async function loadTables(): Promise<typeof sqlite & typeof choice> {
  const { SqliteDatabase } = await import('./indexes/sqlite/sqlite-database.ts')
  return { SqliteDatabase, ...(await import('./indexes/versions/table-choice.ts')) }
}

export class LazyQueries implements Indexer {
  /** Set by the test kit, because an import takes real time that a simulated clock cannot wait for. */
  static preloaded: typeof NodeQueries | undefined = undefined
  readonly #deps: () => NodeQueriesDeps
  #loading: Promise<NodeQueries> | undefined = undefined
  #loaded: NodeQueries | undefined = undefined
  #caches: CachePool | undefined = undefined
  #isClosed = false

  constructor(deps: () => NodeQueriesDeps) {
    this.#deps = deps
  }

  /** A simulated node stays out of the process's budget, which would make one run depend on another. */
  get caches(): CachePool {
    return (this.#caches ??= new CachePool(
      this.#deps().host.clock instanceof SystemClock ? memoryBudget : undefined,
    ))
  }

  /** Starts to maintain the index of an entity type, if it has one. */
  add(definition: ActorDefinition): void {
    if (definition.spec.index === undefined || this.#isClosed) return
    void this.#load().then(({ indexes }) => indexes?.of(definition))
  }

  serve(cluster: Cluster): void {
    const { calls, shardHandoff, councilClient } = cluster
    this.#loaded?.joined(cluster)
    const memberEnded = (): void => this.#loaded?.indexes?.memberEnded()
    councilClient.directory.watch(({ type }) => {
      if (type === 'member-ended') memberEnded()
    }, memberEnded)
    shardHandoff.findUnindexed = async (shards) =>
      this.#loaded?.indexes?.database.policy.indexesOtherShards === true
        ? await findUnindexed(cluster, this.#deps().host.clock, shards)
        : []
    const serve = <Request, Reply>(
      call: PeerCall<Request, Reply>,
      handle: (
        queries: NodeQueries,
        request: Request,
        member: number,
      ) => NoInfer<Reply> | Promise<NoInfer<Reply>>,
    ): void =>
      calls.serve(
        call,
        async (request, member) => await handle(this.#loaded ?? (await this.#load()), request, member),
      )
    serve(queryCall, (queries, request) => queries.readOwn(request))
    serve(tenureQueryCall, ({ embedded }, request) => embedded?.owners.readTenure(request) ?? null)
    serve(
      writesCall,
      ({ embedded }, request, member) => embedded?.owners.follower.answer(request, member) ?? null,
    )
    serve(committedRowsCall, ({ embedded }, rows) => embedded?.mirror?.rows.receive(rows))
    serve(
      indexShardsCall,
      ({ indexes }, shards) => indexes === undefined || indexShards(cluster, indexes, shards),
    )
    serve(decisionsCall, (_, request) => ownDecisions(this.#deps(), request))
    serve(walkCall, ({ walk }, request) => walk.ownPage(request))
    serve(changedPathsCall, ({ changes }, request) => changes.ownPaths(request))
  }

  /** What a cache of entities needs to learn of writes. */
  following(): Promise<Pick<NodeQueries, 'followed' | 'follower' | 'recordsInCopy'>> {
    return this.#load()
  }

  /** What a copy of entities needs to follow them. */
  async changeSources(): Promise<WholeDeps & Pick<NodeQueries, 'changes' | 'walk'>> {
    const { changes, walk } = await this.#load()
    return { ...this.#deps(), changes, walk }
  }

  /** See `EntityChanges.since`. */
  async *changes(type: string, since: string): AsyncGenerator<EntityChange> {
    yield* (await this.#load()).changes.since(type, since)
  }

  /** The pages of a type's stored entities, active or not. @throws {Fault} those of `EntityWalk.page` */
  async *walk(request: WalkRequest): AsyncGenerator<EntityPage> {
    const { walk } = await this.#load()
    for (let after: string | undefined | null = request.after; after !== null;) {
      const page: EntityPage = await walk.page({ ...request, after })
      yield page
      after = page.next
    }
  }

  /** The database of the indexes once their tables are open; undefined if no type has one. */
  async database(): Promise<IndexDatabase | undefined> {
    const { indexes } = (await this.#loading) ?? {}
    await indexes?.backlogs()
    return indexes?.database
  }

  /** Repairs damage in the file of the indexes. `pace` is awaited after each page of rows. */
  async check(pace: () => unknown): Promise<void> {
    await this.#loaded?.indexes?.check(pace)
  }

  async backlogs(): Promise<(Backlog & { readonly type: string })[]> {
    return (await this.#loaded?.indexes?.backlogs().catch(() => [])) ?? []
  }

  /** A line of progress for each type whose index this node is building. Does not wait for a database that is blocked. */
  async builds(): Promise<ReadonlyMap<string, string>> {
    const reading = this.#loaded?.indexes?.builds().catch(() => undefined)
    const builds = reading && (await within(this.#deps().host.clock, { ms: progressWaitMs }, reading))
    return builds === undefined || builds === expired ? new Map() : builds
  }

  /** On a shared store, call before joining: the nodes of the previous release answer exact queries meanwhile. */
  async rebuild(definitions: readonly ActorDefinition[]): Promise<void> {
    for (const definition of definitions.filter(({ spec }) => spec.index !== undefined))
      await (await this.#load()).indexes?.rebuild(definition)
  }

  /** On a lone node, call before it becomes ready. The background work reports a failure, which must not prevent the start. */
  async resume(definitions: readonly ActorDefinition[]): Promise<void> {
    if (this.#deps().folder === undefined) return
    for (const definition of definitions.filter(
      ({ spec }) => spec.index !== undefined && spec.indexVersion !== undefined,
    ))
      await (await this.#load()).indexes?.resume(definition).catch(() => undefined)
  }

  query(type: string, query: Query, access?: QueryAccess): Promise<QueryResult> {
    return (
      this.#loaded?.query(type, query, access) ??
      this.#load().then((loaded) => loaded.query(type, query, access))
    )
  }

  update(update: IndexUpdate, version: number): void {
    this.#loaded?.update(update, version)
  }

  async erase(paths: readonly string[]): Promise<void> {
    // Without files, only a running index can hold values.
    const { folder, database } = this.#deps()
    if ((folder ?? database ?? this.#loading) !== undefined) await (await this.#load()).indexes?.erase(paths)
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#caches?.close()
    await (await this.#loading)?.close()
  }

  #load(): Promise<NodeQueries> {
    if (this.#loading !== undefined) return this.#loading
    const { preloaded } = LazyQueries
    const loading =
      preloaded === undefined ? import('./node-queries.ts') : Promise.resolve({ NodeQueries: preloaded })
    this.#loading = loading.then(
      ({ NodeQueries: Loaded }) => (this.#loaded = new Loaded(this.#deps(), this.caches)),
    )
    return this.#loading
  }
}
