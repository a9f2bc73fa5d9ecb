// Connects queries to a node's journal and cluster.
import { behaviourOf } from '../../runtime/compatibility.ts'
import { formatLevels, requireFormatLevel } from '../../runtime/format-level.ts'
import { allShards, Indexes } from './indexes.ts'
import { BodyCodec } from '../journal/commit-codec.ts'
import { escapeText } from '../../runtime/escape.ts'
import { Fault } from '../../runtime/fault.ts'
import { groupOf, shardCount, shardOf } from '../../runtime/cluster/placement/shard-of.ts'
import { holdersOf, replicaSetsVersion, shardKey, writerOf } from '../../runtime/cluster/state/replica-set.ts'
import { recordsUnavailable } from '../rpc/unavailable.ts'
import { refAt } from '../../runtime/messaging/ref.ts'
import { runQuery } from './queries.ts'
import { SqliteDatabase } from './sqlite-database.ts'
import type { QueryAccess } from './queries.ts'
import type { ActorDefinition } from '../../runtime/definition.ts'
import type { Cluster } from '../cluster/cluster.ts'
import type { EntityTypeRegistry } from '../entities/entity-types.ts'
import type { Host } from '../../runtime/cell.ts'
import type { IndexDatabase } from './index-database.ts'
import type { Matches } from './index-reader.ts'
import type { Query, QueryResult } from '../../runtime/contracts/query.ts'
import type { QueryPlan } from './query-plan.ts'
import type { Shard } from '../../runtime/cluster/state/cluster-facts.ts'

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
  readonly #deps: NodeQueriesDeps
  readonly #codec: BodyCodec

  constructor(deps: NodeQueriesDeps) {
    const { host, folder } = deps
    const { durability, clock, random } = host
    this.#deps = deps
    this.#codec = new BodyCodec((path) => refAt(host, path))
    const isLocal = durability !== undefined && durability.journal.isShared !== true
    const database = isLocal ? new SqliteDatabase(durability.journal, folder) : deps.database
    if (durability === undefined || database === undefined) return
    this.indexes = new Indexes({
      database,
      durability,
      clock,
      random: random.fork('indexes'),
      ownShards: (type) => allShards.filter((shard) => this.#serves(type, shard)),
      warn: (message) => host.events.emit('log', { path: host.name }, { level: 'warn', message }),
    })
  }

  async query(type: string, query: Query, access?: QueryAccess): Promise<QueryResult> {
    const { host } = this.#deps
    const { failsIncompleteQuery } = behaviourOf(host)
    const source = {
      clock: host.clock,
      failsIncompleteQuery,
      codec: this.#codec,
      read: this.#read.bind(this),
    }
    return await runQuery(source, type, query, access)
  }

  /** Answers for shards of which this node is the owner and an in-sync replica, before and after the read. */
  async readOwn({ type, plan, shards }: ShardQuery): Promise<Matches> {
    const check = (): void => {
      if (shards.every((shard) => this.#serves(type, shard))) return
      throw new Fault(
        'shard-moved',
        `Cannot query "${type}": some of its entities are moving between nodes`,
        {
          hint: 'Retry, or raise timeoutMs.',
        },
      )
    }
    check()
    const matches = await this.#readLocal({ type, plan, shards })
    check()
    return matches
  }

  async #read(type: string, plan: QueryPlan): Promise<readonly Matches[]> {
    const cluster = this.#deps.cluster()
    this.#definitionOf(type)
    if (plan.conditions.some(({ operator }) => operator === 'contains'))
      requireFormatLevel(
        { formatLevel: this.#deps.host.formatLevel() },
        formatLevels.queryContains,
        'query with "contains"',
      )
    if (cluster === undefined || this.#deps.host.durability?.journal.isShared === true)
      return [await this.#readLocal({ type, plan, shards: allShards })]
    // An outdated view of the cluster would ask a former owner, which may not know that it has been replaced.
    if (plan.staleMs === 0) await cluster.councilClient.council.read()
    const { facts } = cluster
    requireFormatLevel({ formatLevel: facts.language }, replicaSetsVersion, `query "${type}"`)
    const used = allShards
      .flatMap((shard) => this.#shardOf(cluster, type, shard) ?? [])
      .filter(({ shard }) => holdersOf(facts.replicas(shardKey(shard))).length > 0)
    for (const { shard } of used) {
      const unavailable = recordsUnavailable(facts, shardKey(shard), `${type}/*`)
      if (unavailable !== undefined) throw unavailable
    }
    const reads = Array.from(Map.groupBy(used, writerOf), async ([member, some]) => {
      const request = { type, plan, shards: some.map(({ shard }) => shard % shardCount) }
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

  #serves(type: string, position: number): boolean {
    const cluster = this.#deps.cluster()
    if (cluster === undefined) return true
    const shard = this.#shardOf(cluster, type, position)
    if (shard === undefined || !cluster.mayAct || writerOf(shard) !== cluster.member) return false
    return cluster.mirrors?.sets.has(shardKey(shard.shard), cluster.member) ?? true
  }

  #shardOf({ facts }: Cluster, type: string, position: number): Shard | undefined {
    return facts.shards()[groupOf(shardOf(`${type}/`, facts.shardGroups)) * shardCount + position]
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
