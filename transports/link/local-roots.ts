// Tracks the roots hosted by this runtime and updates their routes as they move in and out.
import { Road } from './road.ts'
import type { Flushes } from './flushes.ts'
import type { Home } from './record.ts'
import type { RoadMap } from './road-map.ts'

/** The router operations used here. */
export interface LocalRoads {
  readonly map: RoadMap
  readonly flushes: Flushes
  /** Opens a route to its home. */
  open(road: Road): void
  /** Removes a route. */
  end(road: Road | undefined): void
}

export class LocalRoots {
  readonly #epochs = new Map<string, number>()
  readonly #roads: LocalRoads

  constructor(roads: LocalRoads) {
    this.#roads = roads
  }

  /** Undefined unless the root is local. */
  epochOf(top: string): number | undefined {
    return this.#epochs.get(top)
  }

  /** A root is moving out: queue its messages until the new home is known. */
  leaving(home: Home): void {
    this.#epochs.delete(home.top)
    this.#roads.map.add(new Road(home))
  }

  /** The move has completed. */
  left(home: Home): void {
    const { map, flushes } = this.#roads
    const road = map.get(home.top)
    if (road === undefined || road.isOpen) return
    road.home = home
    this.#roads.open(road)
    // The root stopped at its new home before the move was confirmed here.
    if (road.isLeaving && road.isOpen && road.link !== undefined) flushes.leave(road, road.link)
  }

  /** The move was aborted: deliver the queued messages locally. */
  stayed(top: string, epoch: number): void {
    this.#epochs.set(top, epoch)
    this.#roads.end(this.#roads.map.get(top))
  }

  /**
   * A root has moved in. Messages sent on its old route may still be in flight and will be forwarded back, so all
   * other messages must wait for them. Returns whether such a route is being flushed.
   */
  came(home: Home): boolean {
    this.#epochs.set(home.top, home.epoch)
    const { map, flushes } = this.#roads
    const road = map.get(home.top)
    if (road === undefined) return false
    road.home = home
    if (road.isOpen && road.link !== undefined && !road.link.isClosed) {
      flushes.begin(road, road.link)
      return true
    }
    // The route is already held: either a flush is in flight or nothing was ever sent.
    if (road.flushId !== undefined && road.link?.isClosed === false) return true
    this.#roads.end(road)
    return false
  }

  /** Calls `run` once all messages sent on the root's old route have returned; immediately if there are none. */
  whenSettled(top: string, run: () => void): void {
    const road = this.#roads.map.get(top)
    if (road === undefined) run()
    else road.whenOver.push(run)
  }

  /** A root has stopped. */
  gone(top: string): void {
    this.#epochs.delete(top)
  }
}
