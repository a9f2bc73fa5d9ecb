// On a shared store, a query's rows come from memory that follows the store's changes, or from the shared table.
import { clusterResult } from '../cache/cluster-cache.ts'
import { RowCache } from '../cache/row-cache.ts'
import { isConclusive } from '../indexes/match-checks.ts'
import { listedMatchesMost } from '../plan/query-sql.ts'
import { allShards } from '../../changes/shard-owners.ts'
import { queryCall } from './owner-calls.ts'
import type { Cluster } from '../../../cluster/cluster.ts'
import type { ChangeFollower } from '../cache/change-follower.ts'
import type { ClusterResult } from '../cache/cluster-cache.ts'
import type { OwnerQueries } from './owner-queries.ts'
import type { QueryPlan } from '../plan/query-plan.ts'
import type { ClusterSource } from './cluster-queries.ts'
import type { BackendContext } from './query-backend.ts'

export class StoreSource implements ClusterSource {
  readonly follower: ChangeFollower
  readonly readsAfterCheck = true
  readonly #context: BackendContext
  readonly #cluster: () => Cluster | undefined
  readonly #rows = new Map<string, RowCache>()

  constructor(context: BackendContext, follower: ChangeFollower, cluster: () => Cluster | undefined) {
    this.#context = context
    this.follower = follower
    this.#cluster = cluster
  }

  open(type: string): void {
    const { definitionOf, decoder, followed, indexes, budget } = this.#context
    const definition = definitionOf(type)
    const rows = new RowCache({
      definition,
      follower: this.follower,
      budget,
      codec: decoder.codec,
      rowsMost: listedMatchesMost,
      // An event does not show the new fields.
      reportsFields: definition.keepsState,
      readTable: async (plan) => {
        const { parts, isProvisional } = await this.read(type, plan, true)
        return isProvisional === true ? undefined : parts[0]
      },
    })
    this.#rows.set(type, rows)
    followed.listen(type, rows)
    const index = indexes?.of(definition)
    index?.reset()
    if (index !== undefined) followed.listen(type, index)
  }

  async read(type: string, plan: QueryPlan, isChecked: boolean): Promise<ClusterResult> {
    const { parts, isSettled } = await this.#readTable(type, plan, isChecked)
    const precedesReportedWrites = this.follower.afterRead?.()
    return {
      ...clusterResult(plan, parts, isSettled && isConclusive(type, plan, parts)),
      precedesReportedWrites,
    }
  }

  async readFollowed(type: string, plan: QueryPlan): Promise<ClusterResult> {
    const { clock } = this.#context.host
    const untilMs = clock.now() + plan.timeoutMs
    const part = await this.#rows.get(type)?.find(plan)
    if (part !== undefined)
      return { rows: part.rows, tallies: part.tallies, counted: part.counted, parts: [part] }
    return await this.read(type, { ...plan, timeoutMs: Math.max(0, untilMs - clock.now()) }, true)
  }

  dropCached(type: string): void {
    this.#rows.get(type)?.reset()
  }

  /** During a rolling release on a shared store, only the upgraded nodes can index the states that they have written. */
  async #readTable(type: string, plan: QueryPlan, isChecked: boolean): ReturnType<OwnerQueries['read']> {
    const cluster = this.#cluster()
    const request = { type, plan, shards: allShards }
    const own = await this.#context.readLocal(request, isChecked)
    if (cluster === undefined || own.backlog?.isUnusable !== true) return { parts: [own], isSettled: true }
    const newestFirst = [...cluster.facts.members()].map(({ number }) => number).toSorted((a, b) => b - a)
    for (const member of newestFirst.filter((number) => number !== cluster.member)) {
      const other = await cluster.calls.ask(member, queryCall, request).catch(() => own)
      if (other.backlog?.isUnusable !== true) return { parts: [other], isSettled: false }
    }
    return { parts: [own], isSettled: false }
  }
}
