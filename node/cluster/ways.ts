// Invalidates cached routes to other nodes when a root or shard changes owner.
import { doubtTheWay } from '../../transports/link/doubt.ts'
import { isNode } from '../../transports/link/border.ts'
import { shardOf } from '../../actors/cluster/placement/shard-of.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { EntityKinds } from './entity-kinds.ts'
import type { Road } from '../../transports/link/road.ts'
import type { Roads } from '../../transports/link/roads.ts'

export interface WaysParts {
  readonly clock: Clock
  /** The main thread's router. */
  readonly roads: Roads
  readonly kinds: Pick<EntityKinds, 'isEntity'>
}

export class Ways {
  readonly #parts: WaysParts
  /** Reassigned shards awaiting invalidation. */
  #passed = new Set<number>()
  /** Moved roots awaiting invalidation. */
  #moved = new Set<string>()

  constructor(parts: WaysParts) {
    this.#parts = parts
  }

  /** A shard handoff has completed. */
  passed(shard: number): void {
    this.#lookLater()
    this.#passed.add(shard)
  }

  /**
   * A root has a new home. Stale routes to an earlier root of the same name would misdirect messages, and two of
   * them could form a loop.
   */
  moved(top: string): void {
    if (this.#parts.roads.map.get(top) === undefined) return
    this.#lookLater()
    this.#moved.add(top)
  }

  /** Invalidates all routes after a snapshot. */
  renewed(): void {
    for (const { top } of this.#parts.roads.all()) this.moved(top)
  }

  /** Batches changes so that the routes are scanned once. */
  #lookLater(): void {
    if (this.#passed.size + this.#moved.size === 0) this.#parts.clock.later(() => this.#look())
  }

  #look(): void {
    const { roads, kinds } = this.#parts
    const [passed, moved] = [this.#passed, this.#moved]
    this.#passed = new Set()
    this.#moved = new Set()
    for (const top of moved) this.#doubt(roads.map.get(top))
    if (passed.size === 0) return
    for (const road of roads.all())
      if (passed.has(shardOf(road.top)) && kinds.isEntity(road.top)) this.#doubt(road)
  }

  #doubt(road: Road | undefined): void {
    const { roads } = this.#parts
    if (road !== undefined && isNode(road.home.thread))
      doubtTheWay({ guide: roads, thread: 0 }, road, roads.flushes, (home) => roads.moved(home))
  }
}
