// Connects queries to a node's journal and cluster.
import { behaviourOf } from '../../runtime/compatibility.ts'
import { formatLevels, requireFormatLevel } from '../../runtime/format-level.ts'
import { Indexes } from './indexes.ts'
import { BodyCodec } from '../journal/commit-codec.ts'
import { escapeText } from '../../runtime/escape.ts'
import { Fault } from '../../runtime/fault.ts'
import { allShards, servesShard, shardOwners, whileServing } from './shard-owners.ts'
import { EntityChanges } from './entity-changes.ts'
import { EntityWalk } from './entity-walk.ts'
import { refAt } from '../../runtime/messaging/ref.ts'
import { runQuery } from './queries.ts'
import { SqliteDatabase } from './sqlite/sqlite-database.ts'
import { hasWords, isAggregate, queryInvalid, usedFields } from './query-plan.ts'
import { copyResult, queryText } from './query-text.ts'
import type { QueryAccess, QuerySource } from './queries.ts'
import type { ActorDefinition } from '../../runtime/definition.ts'
import type { Cluster } from '../cluster/cluster.ts'
import type { EntityTypeRegistry } from '../entities/entity-types.ts'
import type { Host } from '../../runtime/cell.ts'
import type { IndexDatabase } from './index-database.ts'
import type { Matches } from './index-reader.ts'
import type { Query, QueryResult } from '../../runtime/contracts/query.ts'
import type { QueryPlan } from './query-plan.ts'

export interface NodeQueriesDeps {
  readonly host: Host
  readonly types: EntityTypeRegistry
  /** The journal's folder; undefined keeps the index in memory. */
  readonly folder: string | undefined
  /** The database of a shared store. */
  readonly database: IndexDatabase | undefined
  cluster(): Cluster | undefined
}

/** A query for some shards of a type, numbered within their group. */
export interface ShardQuery {
  readonly type: string
  readonly plan: QueryPlan
  readonly shards: readonly number[]
}

export class NodeQueries {
  /** Undefined on a node that stores no records. */
  readonly indexes: Indexes | undefined
  readonly walk: EntityWalk
  readonly changes: EntityChanges
  readonly #deps: NodeQueriesDeps
  readonly #codec: BodyCodec

  constructor(deps: NodeQueriesDeps) {
    const { host, folder } = deps
    const { durability, clock, random } = host
    this.#deps = deps
    this.walk = new EntityWalk(deps)
    this.changes = new EntityChanges(deps, this.walk)
    this.#codec = new BodyCodec((path) => refAt(host, path))
    const isLocal = durability !== undefined && durability.journal.isShared !== true
    const database = isLocal ? new SqliteDatabase(durability.journal, folder) : deps.database
    if (durability === undefined || database === undefined) return
    this.indexes = new Indexes({
      database,
      durability,
      clock,
      random: random.fork('indexes'),
      ownShards: (type) => allShards.filter((shard) => servesShard(deps.cluster(), type, shard)),
      inform: (message) => host.events.emit('log', { path: host.name }, { level: 'info', message }),
      warn: (message) => host.events.emit('log', { path: host.name }, { level: 'warn', message }),
    })
  }

  async query(type: string, query: Query, access?: QueryAccess): Promise<QueryResult> {
    const text = access === undefined && this.#deps.cluster() === undefined ? queryText(query) : undefined
    const reader = text === undefined ? undefined : this.indexes?.readerOf(this.#definitionOf(type))
    const results = reader?.index.results
    if (text === undefined || results === undefined)
      return await this.#run(type, query, access, this.#read.bind(this))
    const known = reader?.isCurrent === true ? results.answerTo(text) : undefined
    if (known !== undefined) return copyResult(known)
    let parts: readonly Matches[] = []
    const answer = await this.#run(
      type,
      query,
      access,
      async (_, plan) => (parts = await this.#read(type, Object.assign(plan, { text }))),
    )
    results.keepAnswer(text, parts[0]?.rows ?? [], answer)
    return copyResult(answer)
  }

  #run(
    type: string,
    query: Query,
    access: QueryAccess | undefined,
    read: QuerySource['read'],
  ): Promise<QueryResult> {
    const { host } = this.#deps
    const { failsIncompleteQuery } = behaviourOf(host)
    if (query?.keys !== undefined)
      requireFormatLevel({ formatLevel: host.formatLevel() }, formatLevels.queryContains, 'query with "keys"')
    const source = {
      clock: host.clock,
      failsIncompleteQuery,
      codec: this.#codec,
      read,
    }
    return runQuery(source, type, query, access)
  }

  readOwn(request: ShardQuery): Promise<Matches> {
    const isShared = this.#deps.host.durability?.journal.isShared === true
    return whileServing(isShared ? undefined : this.#deps.cluster(), request, () => this.#readLocal(request))
  }

  async #read(type: string, plan: QueryPlan): Promise<readonly Matches[]> {
    const cluster = this.#deps.cluster()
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
    if (cluster === undefined || this.#deps.host.durability?.journal.isShared === true)
      return [await this.#readWhole(cluster, { type, plan, shards: allShards })]
    // An outdated view of the cluster would ask a former owner, which may not know that it has been replaced.
    if (plan.staleMs === 0) await cluster.councilClient.council.read()
    const reads = shardOwners(cluster, type).map(async ([member, shards]) => {
      const request = { type, plan, shards }
      return member === cluster.member
        ? await this.readOwn(request)
        : ((await cluster.call(member, 'query', request)) as Matches)
    })
    return await Promise.all(
      reads.length === 0 && this.indexes !== undefined
        ? [this.#readLocal({ type, plan, shards: [] })]
        : reads,
    )
  }

  async #readLocal({ type, plan, shards }: ShardQuery): Promise<Matches> {
    if (this.indexes !== undefined)
      return await this.indexes.readerOf(this.#definitionOf(type)).read(plan, shards)
    throw new Fault('journal-missing', `Cannot query "${type}": this node has no access to the records`, {
      hint: 'Start the node with a journal, or query a trusted node of the store.',
    })
  }

  /** During a rolling release on a shared store, only the upgraded nodes can index the states that they have written. */
  async #readWhole(cluster: Cluster | undefined, request: ShardQuery): Promise<Matches> {
    const own = await this.#readLocal(request)
    if (cluster === undefined || own.backlog?.isUnusable !== true) return own
    const newestFirst = [...cluster.facts.members()].map(({ number }) => number).toSorted((a, b) => b - a)
    for (const member of newestFirst.filter((number) => number !== cluster.member)) {
      const other = (await cluster.call(member, 'query', request).catch(() => own)) as Matches
      if (other.backlog?.isUnusable !== true) return other
    }
    return own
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
