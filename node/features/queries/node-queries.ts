// Connects queries to a node's journal and cluster.
import { Indexes } from './indexes/indexes.ts'
import { RowBudget } from './cache/row-budget.ts'
import { escapeText } from '../../../runtime/faults/escape.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { allShards, servesShard } from '../changes/shard-owners.ts'
import { EntityChanges } from '../changes/entity-changes.ts'
import { EntityWalk } from '../changes/entity-walk.ts'
import { WholeSums } from '../changes/whole-sums.ts'
import { runQuery } from './backends/run-query.ts'
import { SqliteDatabase } from './indexes/sqlite/sqlite-database.ts'
import { hasWords, queryInvalid, queryTimeoutMsDefault, usedFields } from './plan/query-plan.ts'
import { ClusterQueries } from './backends/cluster-queries.ts'
import { LoneQueries } from './backends/lone-queries.ts'
import { LocalQueries } from './backends/local-queries.ts'
import { CopyQueries } from './backends/copy-queries.ts'
import { CommittedRows } from './freshness/committed-rows.ts'
import { CopyGrants } from './freshness/copy-grants.ts'
import { CopyReader } from './backends/copy-reader.ts'
import { MirroredJournal } from '../../cluster/mirrors/mirrored-journal.ts'
import { StoreSource } from './backends/store-source.ts'
import { FollowedTypes } from './cache/change-follower.ts'
import { typeOf } from './indexes/entity-write.ts'
import { LoneFollower } from './freshness/lone-follower.ts'
import { OwnRecords } from './freshness/own-records.ts'
import { OwnerFollower } from './freshness/owner-follower.ts'
import { StoreFollower } from './freshness/store-follower.ts'
import { OwnerQueries } from './backends/owner-queries.ts'
import { BuildPace } from './indexes/versions/build-pace.ts'
import { hostCodec } from '../../journal/host-codec.ts'
import { ResultCache } from './cache/result-cache.ts'
import { invariant } from '../../../runtime/base/invariant.ts'
import { withTenantField } from '../../../runtime/durable/state/index-fields.ts'
import type { BackendContext, QueryBackend } from './backends/query-backend.ts'
import type { ChangeFollower } from './cache/change-follower.ts'
import type { QuerySource } from './backends/run-query.ts'
import type { QueryAccess } from './plan/query-access.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { IndexDatabase } from './indexes/index-database.ts'
import type { Matches } from './indexes/index-reader.ts'
import type { RecordPage } from '../../cluster/commit-feed/committed-records.ts'
import type { MirrorRole } from './freshness/owner-follower.ts'
import type { IndexUpdate, Query, QueryResult } from '../../../runtime/contracts/query.ts'
import type { QueryPlan, ShardQuery } from './plan/query-plan.ts'
import type { WholeDeps } from '../changes/whole-transactions.ts'
import type { CachePool } from '../../platform/memory/cache-pool.ts'
import type { Cluster } from '../../cluster/cluster.ts'

export interface NodeQueriesDeps extends WholeDeps {
  /** The journal's folder; undefined keeps the index in memory. */
  readonly folder: string | undefined
  /** The database of a shared store. */
  readonly database: IndexDatabase | undefined
  readonly rowBytesMax?: number | undefined
}

export class NodeQueries {
  /** Undefined on a node that stores no records. */
  readonly indexes: Indexes | undefined
  readonly walk: EntityWalk
  readonly changes: EntityChanges
  readonly followed: FollowedTypes = new FollowedTypes()
  readonly #deps: NodeQueriesDeps
  readonly #sums: WholeSums
  readonly #context: BackendContext
  readonly #isShared: boolean
  /** A node with its own journal is alone until it has joined a cluster. */
  #backend: QueryBackend
  readonly #local: LocalQueries
  /** Undefined outside an embedded cluster. */
  embedded: { owners: OwnerQueries; reader: CopyReader; mirror: MirrorRole | undefined } | undefined =
    undefined

  constructor(deps: NodeQueriesDeps, caches: CachePool) {
    const { host, folder } = deps
    const { durability, clock } = host
    this.#deps = deps
    this.walk = new EntityWalk(deps)
    this.changes = new EntityChanges(deps, this.walk)
    this.#sums = new WholeSums(deps, this.walk)
    this.#isShared = durability?.journal.isShared === true
    const isLocal = durability !== undefined && !this.#isShared
    const database: IndexDatabase | undefined = isLocal
      ? new SqliteDatabase(durability.journal, folder)
      : deps.database
    this.indexes = database && this.#openIndexes(database)
    const context: BackendContext = {
      host,
      decoder: { codec: hostCodec(() => host), definitionOf: (type) => deps.types.get(type)?.definition },
      followed: this.followed,
      budget: new RowBudget(caches),
      rowBytesMax: deps.rowBytesMax,
      indexes: this.indexes,
      definitionOf: (type) => this.#definitionOf(type),
      run: (...query) => this.#run(...query),
      readLocal: (request, isChecked) => this.#readLocal(request, isChecked),
    }
    this.#context = context
    this.#local = new LocalQueries(context)
    if (!this.#isShared) {
      this.#backend = new LoneQueries(context, this.#local)
      const cluster = deps.cluster()
      if (cluster !== undefined) this.joined(cluster)
      return
    }
    const tail = durability && database?.openTail?.(durability.journal)
    const follower =
      tail === undefined
        ? new LoneFollower(this.followed, durability?.journal)
        : new StoreFollower(this.followed, tail, { ...context.decoder, clock })
    this.#backend = new ClusterQueries(context, new StoreSource(context, follower, () => deps.cluster()))
  }

  joined(cluster: Cluster): void {
    if (this.#isShared) return
    invariant(this.embedded === undefined, 'A node joined a cluster twice')
    const { codec } = this.#context.decoder
    const { clock, durability } = this.#deps.host
    const { journal } = durability ?? {}
    const [local, { mirrors }] = [this.#local, cluster]
    const mirrored = journal instanceof MirroredJournal ? journal : undefined
    const signatureOf = (type: string): string => this.#signatureOf(type)
    const store = (update: IndexUpdate): void => this.indexes?.update(update)
    const mirror = mirrored &&
      mirrors && {
        journal: mirrored,
        reads: mirrors.reads,
        signatureOf,
        grants: new CopyGrants({ clock, cluster, mirrors, signatureOf }),
        rows: new CommittedRows({ clock, cluster, codec, signatureOf, store }),
      }
    const follower = new OwnerFollower(this.followed, {
      ...this.#context.decoder,
      clock,
      cluster,
      journal,
      mirror,
    })
    const reader = new CopyReader({ follower, local, journal: mirrored })
    const readLocal = (request: ShardQuery): Promise<Matches> => this.#readLocal(request)
    const own = mirror && new OwnRecords(mirror.journal, mirror.reads)
    const owners = new OwnerQueries({ cluster, follower, journal, own, local, reader, readLocal })
    this.#backend = new CopyQueries(this.#context, { owners, local, reader })
    this.embedded = { owners, reader, mirror }
  }

  /** Takes the fields that a local entity has computed for a committed record. */
  update(given: IndexUpdate, version: number): void {
    const [path, seq, fields] = given
    const { definition } = this.#deps.types.get(typeOf(path)) ?? {}
    const update: IndexUpdate =
      definition?.belongsToTenants === true ? [path, seq, withTenantField(definition, path, fields)] : given
    this.indexes?.update(update, version)
    const { mirror } = this.embedded ?? {}
    if (mirror && definition?.version === version) mirror.rows.send(update)
  }

  /** See `CopyReader.records`. */
  recordsInCopy(path: string): Promise<RecordPage | undefined> | undefined {
    return this.embedded?.reader.records(path)
  }

  async close(): Promise<void> {
    this.embedded?.mirror?.rows.close()
    await this.indexes?.close()
  }

  follower(): ChangeFollower {
    return this.#backend.follower
  }

  query(type: string, query: Query, access?: QueryAccess): Promise<QueryResult> {
    const run = (): Promise<QueryResult> => this.#backend.query(type, query, access)
    const { sum = null, staleMs, timeoutMs } = Object(query) as Query
    if (sum === null || (staleMs ?? 0) > 0) return run()
    return this.#sums.run(type, run, timeoutMs ?? queryTimeoutMsDefault)
  }

  /** Answers another node. */
  readOwn(request: ShardQuery): Promise<Matches> {
    return this.embedded?.owners.readShards(request) ?? this.#readLocal(request)
  }

  /** A type without an index has the same signature in every release, because a `get` replays its records itself. */
  #signatureOf(type: string): string {
    const { definition } = this.#deps.types.get(type) ?? {}
    if (definition?.spec.index === undefined) return ''
    return `${definition.version} ${this.indexes?.of(definition).release.code}`
  }

  #openIndexes(database: IndexDatabase): Indexes | undefined {
    const deps = this.#deps
    const { host } = deps
    const { durability, clock, random } = host
    if (durability === undefined) return undefined
    return new Indexes({
      database,
      durability,
      clock,
      pace: new BuildPace(clock),
      random: random.fork('indexes'),
      ownShards: (type) => allShards.filter((shard) => servesShard(deps.cluster(), type, shard)),
      dropCachedResults: (type) => this.#backend.dropCached(type),
      newResultCache: () => new ResultCache(),
      inform: (message) => host.events.log('info', { path: host.name }, message),
      warn: (message) => host.events.log('warn', { path: host.name }, message),
    })
  }

  #run(
    type: string,
    query: Query,
    access: QueryAccess | undefined,
    read: (plan: QueryPlan) => Promise<readonly Matches[]>,
  ): Promise<QueryResult> {
    const { host } = this.#deps
    const source: QuerySource = {
      clock: host.clock,
      hasDeadline: this.#isShared,
      codec: this.#context.decoder.codec,
      read: (_, plan) => {
        this.#checkSupported(type, plan)
        return read(plan)
      },
    }
    return runQuery(source, type, query, access)
  }

  #checkSupported(type: string, plan: QueryPlan): void {
    const { spec, belongsToTenants } = this.#definitionOf(type)
    const { search, carries = [] } = spec
    if (plan.tenant !== undefined && !belongsToTenants)
      throw queryInvalid(`"${type}" does not belong to tenants, so the query takes no tenant`)
    const carried = usedFields(plan).find((field) => carries.includes(field))
    if (carried !== undefined)
      throw queryInvalid(`"${carried}" is only carried; remove it from carries to compare it`)
    if (hasWords(plan) && search === undefined)
      throw queryInvalid(`"${type}" has no search function, so it has no words`)
  }

  async #readLocal({ type, plan, shards }: ShardQuery, isChecked = false): Promise<Matches> {
    if (this.indexes !== undefined)
      return await this.indexes.of(this.#definitionOf(type)).read(plan, shards, isChecked)
    throw new Fault('journal-missing', `Cannot query "${type}": this node has no access to the records`, {
      hint: 'Start the node with a journal, or query a trusted node of the store.',
    })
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
