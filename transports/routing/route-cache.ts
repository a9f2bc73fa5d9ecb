// Caches a runtime's routes by root path and manages their queues.
import { Route } from './route.ts'
import { findInAncestors } from '../../runtime/path.ts'
import type { RemoteAddress } from '../../runtime/contracts/remote-address.ts'
import type { Link } from '../link/link.ts'
import type { RoutedMessage } from './routed-message.ts'

/** Routes cached per runtime. The oldest is evicted and resolved again on demand. */
export const routesMax = 100_000

export class RouteCache {
  readonly #routes = new Map<string, Route>()
  /** Routes with queued messages. */
  readonly #waiting = new Set<Route>()
  #held = 0

  get isFull(): boolean {
    return this.#routes.size >= routesMax
  }

  /** Total number of queued messages. */
  get held(): number {
    return this.#held
  }

  get(rootPath: string): Route | undefined {
    return this.#routes.get(rootPath)
  }

  /** The route for a target, cached on the target itself. */
  to(target: RemoteAddress): Route | undefined {
    if (target.route instanceof Route && !target.route.isOver) return target.route
    target.route =
      this.#routes.size === 0
        ? undefined
        : findInAncestors(target.path, (rootPath) => this.#routes.get(rootPath))
    return target.route instanceof Route ? target.route : undefined
  }

  add(route: Route): void {
    this.#routes.set(route.top, route)
  }

  /** Removes a route and returns its queued messages. */
  delete(route: Route): RoutedMessage[] {
    this.#routes.delete(route.top)
    return this.release(route)
  }

  values(): MapIterator<Route> {
    return this.#routes.values()
  }

  /** Queues a message on a route, at the end by default. */
  hold(route: Route, routed: RoutedMessage, place: number = route.held.length): void {
    route.held.splice(place, 0, routed)
    this.#held++
    this.#waiting.add(route)
  }

  /** Requeues unsent messages at the front of their held routes. Returns those without a held route. */
  holdFirst(unsent: readonly RoutedMessage[]): RoutedMessage[] {
    const others: RoutedMessage[] = []
    const behind = new Map<Route, RoutedMessage[]>()
    for (const routed of unsent) {
      const route = this.to(routed.to)
      if (route === undefined || route.isOpen) others.push(routed)
      else {
        if (!behind.has(route)) behind.set(route, this.release(route))
        this.hold(route, routed)
      }
    }
    for (const [road, queued] of behind) for (const traveller of queued) this.hold(road, traveller)
    return others
  }

  /** Removes and returns a route's queued messages. */
  release(route: Route): RoutedMessage[] {
    const { held } = route
    route.held = []
    this.#held -= held.length
    this.#waiting.delete(route)
    return held
  }

  /** Removes and returns the matching messages. */
  takeOut(matches: (routed: RoutedMessage) => boolean): RoutedMessage[] {
    return [...this.#waiting].flatMap((route) => {
      const held = this.release(route)
      for (const one of held) if (!matches(one)) this.hold(route, one)
      return held.filter(matches)
    })
  }

  /** Whether any queued message matches. */
  holds(matches: (routed: RoutedMessage) => boolean): boolean {
    return this.#waiting.values().some(({ held }) => held.some(matches))
  }

  /** The oldest open route and its link. */
  oldestOpen(): { readonly route: Route; readonly link: Link } | undefined {
    for (const route of this.#routes.values()) {
      const { link } = route
      if (route.isOpen && link !== undefined) return { route, link }
    }
    return undefined
  }
}
