// Runs a query of an embedded cluster on the nodes that own its entities, except for the shards that this node holds.
import { shardOf } from '../../../../runtime/cluster/placement/shard-of.ts'
import { isConclusive } from '../indexes/match-checks.ts'
import { shardOwners, whileServing } from '../../changes/shard-owners.ts'
import { markMissingFields } from '../indexes/versions/mixed-releases.ts'
import { queryCall, tenureQueryCall } from './owner-calls.ts'
import type { OwnRecords } from '../freshness/own-records.ts'
import type { LocalQueries } from './local-queries.ts'
import type { CopyReader } from './copy-reader.ts'
import type { ShardLayout } from '../freshness/shard-layout.ts'
import type { Journal } from '../../../../runtime/contracts/journal.ts'
import type { Cluster } from '../../../cluster/cluster.ts'
import type { OwnerFollower } from '../freshness/owner-follower.ts'
import type { Matches } from '../indexes/index-reader.ts'
import type { QueryPlan, ShardQuery } from '../plan/query-plan.ts'
import type { TenureQuery, TenureMatches } from './owner-calls.ts'

export interface OwnerQueriesDeps {
  readonly cluster: Cluster
  readonly follower: OwnerFollower
  /** Undefined on a node that stores no records. */
  readonly journal: Journal | undefined
  readonly own: OwnRecords | undefined
  readonly local: LocalQueries
  readonly reader: CopyReader
  /** Reads the table, which has no record that this node is still replicating. */
  readLocal(request: ShardQuery): Promise<Matches>
}

export class OwnerQueries {
  readonly follower: OwnerFollower
  readonly #deps: OwnerQueriesDeps

  constructor(deps: OwnerQueriesDeps) {
    this.follower = deps.follower
    this.#deps = deps
  }

  /** @returns `isSettled` if the parts come from the owners that the follower checks */
  async read(type: string, given: QueryPlan): Promise<{ parts: readonly Matches[]; isSettled: boolean }> {
    // An owner caches its part under the plan, because the text names the whole query.
    const { text: _, ...plan } = given
    const settled = await this.#readSettled(type, plan)
    const parts = markMissingFields(plan, settled ?? (await this.#readAfterCouncil(type, plan, plan.paths)))
    // A part from rows in memory does not tell which types of values a field holds.
    const isFinal =
      plan.paths === undefined && !parts.some(({ types, backlog }) => types === undefined && backlog === null)
    if (isFinal || isConclusive(type, plan, parts)) return { parts, isSettled: settled !== undefined }
    // Only all owners together can tell that a field is unknown, or that no entity can be indexed.
    return {
      parts: markMissingFields(plan, await this.#readAfterCouncil(type, plan, undefined)),
      isSettled: false,
    }
  }

  /** @throws {Fault} `shard-moved` `records-unreachable` */
  readShards(request: ShardQuery): Promise<Matches> {
    return whileServing(this.#deps.cluster, request, async () => {
      const matches = await this.#deps.readLocal(request)
      await this.#commitInherited(request.type, request.plan)
      return matches
    })
  }

  /** @returns null if this node cannot vouch for the shards that the caller expects here */
  async readTenure({ type, plan, tenure }: TenureQuery): Promise<TenureMatches | null> {
    const { cluster, follower, journal, local, readLocal } = this.#deps
    const shards = follower.confirm(tenure)?.shardsOf(type, cluster.member)
    if (shards === undefined || journal === undefined) return null
    // A caller that accepts a stale result would rather not wait for a commit.
    const own = plan.staleMs === 0 ? this.#deps.own : undefined
    const matches = await (own === undefined
      ? readLocal({ type, plan, shards: shards.list })
      : local.find(type, plan, shards))
    const uncommitted = matches.isFromTable === true ? [] : (own?.visible(type, plan.paths) ?? [])
    if (uncommitted.length > 0 && (await own?.committed(uncommitted)) !== true) return null
    await this.#commitInherited(type, plan)
    return follower.confirm(tenure) === undefined ? null : { ...matches, tip: Math.max(1, journal.tip) }
  }

  #commitInherited(type: string, { paths, timeoutMs }: QueryPlan): Promise<void> | undefined {
    return this.#deps.cluster.mirrors?.reads.beforeShowing({ type, paths }, timeoutMs)
  }

  async #readSettled(type: string, plan: QueryPlan): Promise<readonly Matches[] | undefined> {
    const { follower, reader } = this.#deps
    const layout = follower.currentLayout()
    const owners = layout?.ownersOf(type, plan.paths)
    if (layout === undefined || owners === undefined) return undefined
    if (owners.length === 0) return await this.#readNoShards(type, plan)
    const ask = (some: readonly number[]): Promise<(Matches | null)[]> =>
      this.#askOwners(layout, some, { type, plan })
    const copies = plan.staleMs === 0 ? reader.copiesOf(type) : undefined
    const read = copies?.plan(type, plan.paths)
    let parts: (Matches | null)[]
    if (copies === undefined || read?.held.some((member) => member !== follower.member) !== true)
      parts = await ask(owners)
    else {
      const paths = plan.paths?.filter((path) => read.held.includes(layout.ownerOf(path)))
      const held = reader.findPart(copies, read, paths === undefined ? plan : { ...plan, paths })
      const reads = [
        held.then(async (part) => (part === undefined ? await ask(read.held) : [part])),
        ask(read.others),
      ]
      parts = (await Promise.all(reads)).flat()
    }
    return parts.every((part) => part !== null) ? parts : undefined
  }

  #askOwners(
    layout: ShardLayout,
    owners: readonly number[],
    { type, plan: whole }: Omit<ShardQuery, 'shards'>,
  ): Promise<(Matches | null)[]> {
    const { cluster, follower } = this.#deps
    const pathsByOwner = whole.paths && Map.groupBy(whole.paths, (path) => layout.ownerOf(path))
    const reads = owners.map(async (member) => {
      const plan = pathsByOwner === undefined ? whole : { ...whole, paths: pathsByOwner.get(member) ?? [] }
      const request = { type, plan, tenure: layout.tenureOf(member) }
      const part = await cluster.calls.ask(member, tenureQueryCall, request)
      if (part !== null) follower.startAt(layout, member, part.tip)
      return part
    })
    return Promise.all(reads)
  }

  async #readAfterCouncil(
    type: string,
    plan: QueryPlan,
    paths: readonly string[] | undefined,
  ): Promise<readonly Matches[]> {
    const { cluster } = this.#deps
    // An outdated view of the cluster would ask a former owner, which may not know that it has been replaced.
    if (plan.staleMs === 0) await cluster.councilClient.council.read()
    const wanted = paths && [...new Set(paths.map((path) => shardOf(path)))]
    const reads = shardOwners(cluster, type, wanted).map(([member, shards]) =>
      cluster.calls.ask(member, queryCall, { type, plan, shards }),
    )
    return await (reads.length === 0 ? this.#readNoShards(type, plan) : Promise.all(reads))
  }

  /** The local index still tells which fields exist. */
  async #readNoShards(type: string, plan: QueryPlan): Promise<Matches[]> {
    return this.#deps.journal === undefined ? [] : [await this.#deps.readLocal({ type, plan, shards: [] })]
  }
}
