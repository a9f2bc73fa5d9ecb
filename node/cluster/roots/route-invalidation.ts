// Invalidates cached routes to other nodes when a root or shard changes owner.
import { doubtTheWay } from '../../../transports/routing/doubt.ts'
import { isNode } from '../../../transports/link/id-translation.ts'
import { shardOf } from '../../../runtime/cluster/placement/shard-of.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { ClusterEntityTypes } from './cluster-entity-types.ts'
import type { Route } from '../../../transports/routing/route.ts'
import type { RemoteRouter } from '../../../transports/routing/remote-router.ts'

export interface RouteInvalidationDeps {
  readonly clock: Clock
  /** The main thread's router. */
  readonly roads: RemoteRouter
  readonly kinds: Pick<ClusterEntityTypes, 'isEntity'>
}

export class RouteInvalidation {
  readonly #deps: RouteInvalidationDeps
  /** Reassigned shards awaiting invalidation. */
  #movedShards = new Set<number>()
  /** Moved roots awaiting invalidation. */
  #movedRoots = new Set<string>()

  constructor(deps: RouteInvalidationDeps) {
    this.#deps = deps
  }

  /** A shard handoff has completed. */
  shardMoved(shard: number): void {
    this.#scheduleFlush()
    this.#movedShards.add(shard)
  }

  /**
   * A root has a new home. Stale routes to an earlier root of the same name would misdirect messages, and two of
   * them could form a loop.
   */
  rootMoved(rootPath: string): void {
    if (this.#deps.roads.map.get(rootPath) === undefined) return
    this.#scheduleFlush()
    this.#movedRoots.add(rootPath)
  }

  /** Invalidates all routes after a snapshot. */
  invalidateAll(): void {
    for (const { top: rootPath } of this.#deps.roads.all()) this.rootMoved(rootPath)
  }

  /** Batches changes so that the routes are scanned once. */
  #scheduleFlush(): void {
    if (this.#movedShards.size + this.#movedRoots.size === 0) this.#deps.clock.later(() => this.#flush())
  }

  #flush(): void {
    const { roads, kinds } = this.#deps
    const [passed, moved] = [this.#movedShards, this.#movedRoots]
    this.#movedShards = new Set()
    this.#movedRoots = new Set()
    for (const rootPath of moved) this.#invalidate(roads.map.get(rootPath))
    if (passed.size === 0) return
    for (const route of roads.all())
      if (passed.has(shardOf(route.top)) && kinds.isEntity(route.top)) this.#invalidate(route)
  }

  #invalidate(route: Route | undefined): void {
    const { roads } = this.#deps
    if (route !== undefined && isNode(route.home.thread))
      doubtTheWay({ guide: roads, thread: 0 }, route, roads.flushes, (home) => roads.moved(home))
  }
}
