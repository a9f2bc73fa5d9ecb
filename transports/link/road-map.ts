// Caches a runtime's routes by root path and manages their queues.
import { Road } from './road.ts'
import { upwards } from '../../runtime/path.ts'
import type { Far } from '../../runtime/far.ts'
import type { Link } from './link.ts'
import type { Traveller } from './traveller.ts'

/** Routes cached per runtime. The oldest is evicted and resolved again on demand. */
export const roadsMax = 100_000

export class RoadMap {
  readonly #roads = new Map<string, Road>()
  /** Routes with queued messages. */
  readonly #waiting = new Set<Road>()
  #held = 0

  get isFull(): boolean {
    return this.#roads.size >= roadsMax
  }

  /** Total number of queued messages. */
  get held(): number {
    return this.#held
  }

  get(top: string): Road | undefined {
    return this.#roads.get(top)
  }

  /** The route for a target, cached on the target itself. */
  to(far: Far): Road | undefined {
    if (far.road instanceof Road && !far.road.isOver) return far.road
    far.road = this.#roads.size === 0 ? undefined : upwards(far.path, (top) => this.#roads.get(top))
    return far.road instanceof Road ? far.road : undefined
  }

  add(road: Road): void {
    this.#roads.set(road.top, road)
  }

  /** Removes a route and returns its queued messages. */
  delete(road: Road): Traveller[] {
    this.#roads.delete(road.top)
    return this.release(road)
  }

  values(): MapIterator<Road> {
    return this.#roads.values()
  }

  /** Queues a message on a route, at the end by default. */
  hold(road: Road, traveller: Traveller, place: number = road.held.length): void {
    road.held.splice(place, 0, traveller)
    this.#held++
    this.#waiting.add(road)
  }

  /** Requeues unsent messages at the front of their held routes. Returns those without a held route. */
  holdFirst(unsent: readonly Traveller[]): Traveller[] {
    const others: Traveller[] = []
    const behind = new Map<Road, Traveller[]>()
    for (const traveller of unsent) {
      const road = this.to(traveller.to)
      if (road === undefined || road.isOpen) others.push(traveller)
      else {
        if (!behind.has(road)) behind.set(road, this.release(road))
        this.hold(road, traveller)
      }
    }
    for (const [road, travellers] of behind) for (const traveller of travellers) this.hold(road, traveller)
    return others
  }

  /** Removes and returns a route's queued messages. */
  release(road: Road): Traveller[] {
    const { held } = road
    road.held = []
    this.#held -= held.length
    this.#waiting.delete(road)
    return held
  }

  /** Removes and returns the matching messages. */
  takeOut(of: (traveller: Traveller) => boolean): Traveller[] {
    return [...this.#waiting].flatMap((road) => {
      const held = this.release(road)
      for (const one of held) if (!of(one)) this.hold(road, one)
      return held.filter(of)
    })
  }

  /** Whether any queued message matches. */
  holds(of: (traveller: Traveller) => boolean): boolean {
    return this.#waiting.values().some(({ held }) => held.some(of))
  }

  /** The oldest open route and its link. */
  oldestOpen(): { readonly road: Road; readonly link: Link } | undefined {
    for (const road of this.#roads.values()) {
      const { link } = road
      if (road.isOpen && link !== undefined) return { road, link }
    }
    return undefined
  }
}
