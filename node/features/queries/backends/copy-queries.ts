// In an embedded cluster: answers a query from this node's own copy if that holds all involved shards.
//
// Any other query, and any read that cannot be confirmed, goes to `ClusterQueries`.
import { entityPath } from '../../../../runtime/contracts/entity-key.ts'
import { queryValuesMax } from '../plan/query-plan.ts'
import { ClusterQueries } from './cluster-queries.ts'
import { ownerSource } from './owner-source.ts'
import type { Query, QueryResult } from '../../../../runtime/contracts/query.ts'
import type { OwnerFollower } from '../freshness/owner-follower.ts'
import type { OwnerQueries } from './owner-queries.ts'
import type { QueryAccess } from '../plan/query-access.ts'
import type { CopyReader } from './copy-reader.ts'
import type { LocalQueries } from './local-queries.ts'
import type { BackendContext, QueryBackend } from './query-backend.ts'

export interface CopyQueriesDeps {
  readonly owners: OwnerQueries
  readonly local: LocalQueries
  readonly reader: CopyReader
}

export class CopyQueries implements QueryBackend {
  readonly follower: OwnerFollower
  readonly #deps: CopyQueriesDeps
  readonly #cluster: ClusterQueries

  constructor(context: BackendContext, deps: CopyQueriesDeps) {
    this.#deps = deps
    this.follower = deps.owners.follower
    this.#cluster = new ClusterQueries(context, ownerSource(deps.owners))
  }

  async query(type: string, query: Query, access: QueryAccess | undefined): Promise<QueryResult> {
    const { local, reader } = this.#deps
    // A caller that accepts a stale result would rather not wait for a check.
    const copies = (query?.staleMs ?? 0) === 0 ? reader.copiesOf(type) : undefined
    // This saves finding the owners of the query's keys.
    const all = access === undefined ? copies?.confirmedShards(type) : undefined
    const confirmed = all && local.recall(type, query, all)
    if (confirmed !== undefined) return confirmed.result
    const read = copies?.plan(type, access?.paths ?? pathsOf(type, query))
    if (copies === undefined || read === undefined || read.others.length > 0)
      return await this.#cluster.query(type, query, access)
    const { shards } = read.holding
    const known = access === undefined && all === undefined ? local.recall(type, query, shards) : undefined
    // A result that no late record has changed need not wait for its commit.
    const isUsable = known !== undefined && (known.end !== undefined || !read.isOverdue)
    if (isUsable && (await copies.confirm(read, known.end))) return known.result
    if (known !== undefined || read.isOverdue) return await this.#cluster.query(type, query, access)
    return await local.run({ type, query, access }, shards, async (plan) => {
      const part = await reader.findWhole(copies, read, plan)
      return part === undefined ? (await this.#cluster.read(type, plan)).parts : [part]
    })
  }

  dropCached(type: string): void {
    this.#deps.local.dropCached(type)
    this.#cluster.dropCached(type)
  }
}

/** Undefined stands for all entities, and is also returned for keys that the planner will refuse. */
function pathsOf(name: string, query: Query): readonly string[] | undefined {
  const keys: unknown = query?.keys
  if (!Array.isArray(keys) || keys.length > queryValuesMax) return undefined
  try {
    const type = { name }
    return keys.map((key) => entityPath(type, key))
  } catch {
    return undefined
  }
}
