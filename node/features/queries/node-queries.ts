// Connects queries to a node's journal and cluster.
import { behaviourOf } from '../../../runtime/compatibility.ts'
import { formatLevels, requireFormatLevel } from '../../../runtime/format-level.ts'
import { Indexes } from './indexes/indexes.ts'
import type { BodyCodec } from '../../journal/commit-codec.ts'
import { escapeText } from '../../../runtime/faults/escape.ts'
import { Fault } from '../../../runtime/fault.ts'
import { allShards, servesShard } from './shard-owners.ts'
import { EntityChanges } from './entity-changes.ts'
import { EntityWalk } from './entity-walk.ts'
import { isConclusive, runQuery } from './queries.ts'
import { SqliteDatabase } from './sqlite/sqlite-database.ts'
import { hasWords, isAggregate, queryInvalid, usedFields } from './query-plan.ts'
import { copyResult, queryText } from './query-text.ts'
import { entityPath } from '../../../runtime/entity-key.ts'
import { FollowedTypes } from './freshness/change-follower.ts'
import { ClusterCache, clusterResult } from './freshness/cluster-cache.ts'
import { LoneFollower } from './freshness/lone-follower.ts'
import { OwnerFollower } from './freshness/owner-follower.ts'
import { StoreFollower } from './freshness/store-follower.ts'
import { OwnerQueries } from './owner-queries.ts'
import { resultKey } from './result-cache.ts'
import { SharedReads } from './shared-reads.ts'
import { BuildPace } from './versions/build-pace.ts'
import { hostCodec } from '../../journal/host-codec.ts'
import type { ChangeFollower } from './freshness/change-follower.ts'
import type { ClusterResult } from './freshness/cluster-cache.ts'
import type { RecordDecoder } from './freshness/record-writes.ts'
import type { ShardQuery } from './owner-queries.ts'
import type { QueryAccess, QuerySource } from './queries.ts'
import type { ActorDefinition } from '../../../runtime/definition.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { EntityTypeRegistry } from '../../hosting/entities/entity-types.ts'
import type { Host } from '../../../runtime/cell.ts'
import type { IndexDatabase } from './indexes/index-database.ts'
import type { Matches } from './indexes/index-reader.ts'
import type { Query, QueryResult } from '../../../runtime/contracts/query.ts'
import type { QueryPlan } from './query-plan.ts'

/** How long a cache waits for the rows of changed entities before it drops what they may affect. */
const lookupMs = 1_000

export interface NodeQueriesDeps {
  readonly host: Host
  readonly types: EntityTypeRegistry
  /** The journal's folder; undefined keeps the index in memory. */
  readonly folder: string | undefined
  /** The database of a shared store. */
  readonly database: IndexDatabase | undefined
  cluster(): Cluster | undefined
}

export class NodeQueries {
  /** Undefined on a node that stores no records. */
  readonly indexes: Indexes | undefined
  readonly walk: EntityWalk
  readonly changes: EntityChanges
  readonly followed: FollowedTypes = new FollowedTypes()
  readonly #deps: NodeQueriesDeps
  readonly #codec: BodyCodec
  readonly #decoder: RecordDecoder
  readonly #isShared: boolean
  /** Of a lone node or a shared store. */
  readonly #journalFollower: ChangeFollower
  #owners: OwnerQueries | undefined = undefined
  readonly #caches = new Map<string, ClusterCache>()
  readonly #loneReads = new SharedReads<Matches>()
  readonly #clusterReads = new SharedReads<ClusterResult>()

  constructor(deps: NodeQueriesDeps) {
    const { host, folder } = deps
    const { durability, clock, random } = host
    this.#deps = deps
    this.walk = new EntityWalk(deps)
    this.changes = new EntityChanges(deps, this.walk)
    this.#codec = hostCodec(() => host)
    const isLocal = durability !== undefined && durability.journal.isShared !== true
    const database: IndexDatabase | undefined = isLocal
      ? new SqliteDatabase(durability.journal, folder)
      : deps.database
    this.#decoder = { codec: this.#codec, definitionOf: (type) => deps.types.get(type)?.definition }
    this.#isShared = durability?.journal.isShared === true
    const tail = durability && database?.openTail?.(durability.journal)
    this.#journalFollower =
      tail === undefined
        ? new LoneFollower(this.followed, durability?.journal)
        : new StoreFollower(this.followed, tail, { ...this.#decoder, clock })
    if (durability === undefined || database === undefined) return
    this.indexes = new Indexes({
      database,
      durability,
      clock,
      pace: new BuildPace(clock),
      random: random.fork('indexes'),
      ownShards: (type) => allShards.filter((shard) => servesShard(deps.cluster(), type, shard)),
      buildsOnline: () => behaviourOf(host).buildsIndexesOnline,
      mayHaveOldWriters: () =>
        this.#isShared && (deps.cluster()?.facts.formatLevel ?? 0) < formatLevels.atomicIndexRows,
      dropCachedResults: (type) => this.#caches.get(type)?.reset(),
      inform: (message) => host.events.emit('log', { path: host.name }, { level: 'info', message }),
      warn: (message) => host.events.emit('log', { path: host.name }, { level: 'warn', message }),
    })
  }

  /** Undefined outside an embedded cluster. */
  owners(): OwnerQueries | undefined {
    const cluster = this.#deps.cluster()
    if (this.#owners !== undefined || this.#isShared || cluster === undefined) return this.#owners
    const { clock, durability } = this.#deps.host
    const journal = durability?.journal
    const follower = new OwnerFollower(this.followed, { ...this.#decoder, clock, cluster, journal })
    this.#owners = new OwnerQueries({
      cluster,
      follower,
      journal,
      readLocal: (request) => this.#readLocal(request),
    })
    return this.#owners
  }

  follower(): ChangeFollower {
    return this.owners()?.follower ?? this.#journalFollower
  }

  /** Access rules apply to the cached rows, so only a query without any can reuse a finished answer. */
  query(type: string, query: Query, access?: QueryAccess): Promise<QueryResult> {
    const isAlone = !this.#isShared && this.#deps.cluster() === undefined
    return isAlone ? this.#queryAlone(type, query, access) : this.#queryCluster(type, query, access)
  }

  /** Answers another node. */
  readOwn(request: ShardQuery): Promise<Matches> {
    return this.owners()?.readShards(request) ?? this.#readLocal(request)
  }

  async #queryAlone(type: string, query: Query, access: QueryAccess | undefined): Promise<QueryResult> {
    const text = access === undefined ? queryText(query) : undefined
    const reader = text === undefined ? undefined : this.indexes?.of(this.#definitionOf(type)).own
    const results = reader?.index.results
    const known = text !== undefined && reader?.isCurrent === true ? results?.answerTo(text) : undefined
    if (known !== undefined) return copyResult(known)
    let part: Matches | undefined
    const answer = await this.#run(type, query, access, async (plan) => {
      plan.text = text
      part = await this.#share(this.#loneReads, type, plan, (shared) =>
        this.#readLocal({ type, plan: shared, shards: allShards }),
      )
      return [part]
    })
    if (text === undefined || part === undefined) return answer
    results?.keepAnswer(text, part.rows, answer)
    return copyResult(answer)
  }

  async #queryCluster(type: string, query: Query, access: QueryAccess | undefined): Promise<QueryResult> {
    const text = access === undefined ? queryText(query) : undefined
    const cache = this.#caches.get(type)
    const cachedPlan = text === undefined ? undefined : cache?.results.planOf(text)
    const isValidated = cachedPlan !== undefined && (await cache?.validate(cachedPlan)) === true
    const known = text !== undefined && isValidated ? cache?.results.answerTo(text) : undefined
    if (known !== undefined) return copyResult(known)
    let result: ClusterResult | undefined
    const answer = await this.#run(type, query, access, async (plan) => {
      // The rows of changed entities are looked up once.
      const isRepeatable = access?.paths === undefined
      plan.text = text
      result = await this.#share(this.#clusterReads, type, plan, (shared, hasWaited) =>
        this.#readThroughCache(type, shared, { isValidated: isValidated && !hasWaited, isRepeatable }),
      )
      return result.parts
    })
    if (text === undefined || result === undefined) return answer
    this.#cacheOf(type).results.keepAnswer(text, result.rows, answer)
    return copyResult(answer)
  }

  /** The shared read ends with the first caller's timeout, after which the other callers ask again. */
  #share<Result>(
    reads: SharedReads<Result>,
    type: string,
    plan: QueryPlan,
    read: (plan: QueryPlan, hasWaited: boolean) => Promise<Result>,
  ): Promise<Result> {
    const { clock } = this.#deps.host
    const untilMs = clock.now() + plan.timeoutMs
    const key = `${type} ${plan.staleMs} ${plan.allowIncomplete} ${Math.ceil(plan.timeoutMs / 1_000)} ${plan.deadlineMs} ${resultKey(plan, 'all')}`
    return reads.run(key, (hasWaited) =>
      read(hasWaited ? { ...plan, timeoutMs: Math.max(0, untilMs - clock.now()) } : plan, hasWaited),
    )
  }

  async #readThroughCache(
    type: string,
    plan: QueryPlan,
    { isValidated, isRepeatable }: { readonly isValidated: boolean; readonly isRepeatable: boolean },
  ): Promise<ClusterResult> {
    const cache = this.#cacheOf(type)
    const key = resultKey(plan, 'all')
    // An owner brings its own table up to date, so an embedded node checks only to use a cached result.
    const needsCheck = this.#isShared || cache.results.planOf(key) !== undefined
    const isChecked = isValidated || !needsCheck || (await cache.validate(plan))
    if (!isChecked || !isRepeatable || !this.follower().covers(type, plan))
      return await this.#readCluster(type, plan, isChecked)
    const exact = { ...plan, staleMs: 0, listsCounted: plan.paths === undefined }
    const result = await cache.results.through(key, plan, () =>
      this.#isShared ? this.#readThroughRows(type, exact) : this.#readCluster(type, exact, true),
    )
    // The sooner a check follows a large count, the likelier it is that new entities can be added to the count.
    if (
      result.counted === undefined &&
      plan.paths === undefined &&
      result.precedesReportedWrites?.() === false
    )
      await this.follower().check(type, {})
    return result
  }

  /** Call after a check. */
  async #readThroughRows(type: string, plan: QueryPlan): Promise<ClusterResult> {
    const { clock } = this.#deps.host
    const untilMs = clock.now() + plan.timeoutMs
    const part = await this.#cacheOf(type).rows.find(plan)
    if (part !== undefined)
      return { rows: part.rows, tallies: part.tallies, counted: part.counted, parts: [part] }
    return await this.#readCluster(type, { ...plan, timeoutMs: Math.max(0, untilMs - clock.now()) }, true)
  }

  async #readCluster(type: string, plan: QueryPlan, isChecked: boolean): Promise<ClusterResult> {
    const { parts, isSettled } = await (this.owners()?.read(type, plan) ??
      this.#readStore(type, plan, isChecked))
    const precedesReportedWrites = this.follower().afterRead?.()
    return { ...clusterResult(parts, isSettled && isConclusive(type, plan, parts)), precedesReportedWrites }
  }

  #cacheOf(type: string): ClusterCache {
    const known = this.#caches.get(type)
    if (known !== undefined) return known
    const definition = this.#definitionOf(type)
    const cache = new ClusterCache({
      definition,
      follower: this.follower(),
      codec: this.#codec,
      readTable: async (plan) => {
        const { parts, isProvisional } = await this.#readCluster(type, plan, true)
        return isProvisional === true ? undefined : parts[0]
      },
      readRows: async (paths) => {
        const { rows, isComplete } = await this.query(type, { timeoutMs: lookupMs }, { paths })
        return isComplete
          ? new Map(rows.map(({ key, fields }) => [entityPath(definition, key), fields]))
          : undefined
      },
    })
    this.#caches.set(type, cache)
    this.followed.listen(type, cache)
    if (this.#isShared && this.indexes !== undefined) {
      const index = this.indexes.of(definition)
      index.reset()
      this.followed.listen(type, index)
    }
    return cache
  }

  #run(
    type: string,
    query: Query,
    access: QueryAccess | undefined,
    read: (plan: QueryPlan) => Promise<readonly Matches[]>,
  ): Promise<QueryResult> {
    const { host } = this.#deps
    const { failsIncompleteQuery, limitsQueryStatements } = behaviourOf(host)
    if (query?.keys !== undefined)
      requireFormatLevel({ formatLevel: host.formatLevel() }, formatLevels.queryContains, 'query with "keys"')
    const source: QuerySource = {
      clock: host.clock,
      failsIncompleteQuery,
      hasDeadline: limitsQueryStatements && this.#isShared,
      codec: this.#codec,
      read: (_, plan) => {
        this.#checkSupported(type, plan)
        return read(plan)
      },
    }
    return runQuery(source, type, query, access)
  }

  #checkSupported(type: string, plan: QueryPlan): void {
    const { search, carries = [] } = this.#definitionOf(type).spec
    const carried = usedFields(plan).find((field) => carries.includes(field))
    if (carried !== undefined)
      throw queryInvalid(`"${carried}" is only carried; remove it from carries to compare it`)
    if (hasWords(plan) && search === undefined)
      throw queryInvalid(`"${type}" has no search function, so it has no words`)
    // A node of an earlier release would ignore these.
    if (hasWords(plan) || isAggregate(plan) || plan.until !== undefined)
      requireFormatLevel(
        { formatLevel: this.#deps.host.formatLevel() },
        formatLevels.richQueries,
        'query with words, groupBy, sum or until',
      )
    if (plan.conditions.some(({ operator }) => operator === 'contains'))
      requireFormatLevel(
        { formatLevel: this.#deps.host.formatLevel() },
        formatLevels.queryContains,
        'query with "contains"',
      )
    if (plan.conditions.some(({ isAny }) => isAny === true))
      requireFormatLevel(
        { formatLevel: this.#deps.host.formatLevel() },
        formatLevels.queryContainsAny,
        'query with "containsAny"',
      )
  }

  async #readLocal({ type, plan, shards }: ShardQuery, isChecked = false): Promise<Matches> {
    if (this.indexes !== undefined)
      return await this.indexes.of(this.#definitionOf(type)).read(plan, shards, isChecked)
    throw new Fault('journal-missing', `Cannot query "${type}": this node has no access to the records`, {
      hint: 'Start the node with a journal, or query a trusted node of the store.',
    })
  }

  /** During a rolling release on a shared store, only the upgraded nodes can index the states that they have written. */
  async #readStore(type: string, plan: QueryPlan, isChecked: boolean): ReturnType<OwnerQueries['read']> {
    const cluster = this.#deps.cluster()
    const request = { type, plan, shards: allShards }
    const own = await this.#readLocal(request, isChecked)
    if (cluster === undefined || own.backlog?.isUnusable !== true) return { parts: [own], isSettled: true }
    const newestFirst = [...cluster.facts.members()].map(({ number }) => number).toSorted((a, b) => b - a)
    for (const member of newestFirst.filter((number) => number !== cluster.member)) {
      const other = (await cluster.call(member, 'query', request).catch(() => own)) as Matches
      if (other.backlog?.isUnusable !== true) return { parts: [other], isSettled: false }
    }
    return { parts: [own], isSettled: false }
  }

  #definitionOf(type: string): ActorDefinition {
    // Registers a type that another node has announced.
    this.#deps.cluster()?.isEntity(`${type}/key`)
    const { definition } = this.#deps.types.get(type) ?? {}
    if (definition?.spec.index !== undefined) return definition
    const problem =
      definition === undefined ? 'it is not an entity type of this node' : 'its definition has no index'
    throw new Fault('index-unknown', `Cannot query "${escapeText(type, 64)}": ${problem}`, {
      hint: 'Give the definition an index, and list it in the entities of an app.',
    })
  }
}
