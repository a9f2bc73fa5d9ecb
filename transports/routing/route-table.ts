// A runtime's routes by actor path, with their queues.
import { Route } from './route.ts'
import { prefixesOf } from '../../runtime/contracts/path.ts'
import type { RemoteAddress } from '../../runtime/contracts/remote-address.ts'
import type { RoutedMessage } from './routed-message.ts'

/** How long a route is kept without messages, while new routes are being added. */
const routeIdleMs = 60_000

export class RouteTable {
  readonly #routes = new Map<string, Route>()
  /** Routes by each proper prefix of their path. */
  readonly #below = new Map<string, Set<Route>>()
  /** Routes with queued or returned messages. */
  readonly waiting: Set<Route> = new Set()
  /** Total number of those messages. */
  held = 0
  #cursor: MapIterator<Route> | undefined = undefined

  get size(): number {
    return this.#routes.size
  }

  get(path: string): Route | undefined {
    return this.#routes.get(path)
  }

  /** Like `get`, and caches the result on the address. */
  find(to: RemoteAddress): Route | undefined {
    if (to.route instanceof Route && to.route.state !== 'closed') return to.route
    return (to.route = this.#routes.get(to.path))
  }

  /** The routes to a root and its descendants. */
  under(rootPath: string): Route[] {
    const own = this.#routes.get(rootPath)
    return [...(own === undefined ? [] : [own]), ...(this.#below.get(rootPath) ?? [])]
  }

  /** Oldest first. */
  values(): MapIterator<Route> {
    return this.#routes.values()
  }

  add(path: string): Route {
    const route = new Route(path)
    this.#routes.set(path, route)
    for (const prefix of prefixesOf(path))
      this.#below.set(prefix, (this.#below.get(prefix) ?? new Set<Route>()).add(route))
    return route
  }

  /** Looks at the next route of an endless round, and returns it if it is idle. */
  nextIfIdle(nowMs: number): Route | undefined {
    const route = (this.#cursor ??= this.values()).next().value
    if (route === undefined) return (this.#cursor = undefined)
    if (route.seenSent !== route.sent) {
      route.seenSent = route.sent
      route.seenMs = nowMs
    }
    return nowMs - route.seenMs >= routeIdleMs ? route : undefined
  }

  moveToBack(route: Route): void {
    this.#routes.delete(route.path)
    this.#routes.set(route.path, route)
  }

  delete(route: Route): void {
    this.#routes.delete(route.path)
    for (const prefix of prefixesOf(route.path)) {
      const below = this.#below.get(prefix)
      if (below?.delete(route) === true && below.size === 0) this.#below.delete(prefix)
    }
  }

  hold(route: Route, list: 'queue' | 'returned', routed: RoutedMessage): void {
    route[list].push(routed)
    this.held++
    this.waiting.add(route)
  }

  /** Records that anything other than an ask is sent on the route. */
  noteTell(route: Route): void {
    route.hasTells = true
  }

  /** Puts the returned messages at the front of the queue. */
  requeueReturned(route: Route): void {
    route.queue = route.returned.concat(route.queue)
    route.returned = []
  }

  /** Removes and returns queued messages, in order: all, or those that match. */
  take(route: Route, matches?: (routed: RoutedMessage) => boolean): RoutedMessage[] {
    const taken = matches === undefined ? route.queue : route.queue.filter(matches)
    route.queue = matches === undefined ? [] : route.queue.filter((routed) => !matches(routed))
    this.held -= taken.length
    if (route.queue.length + route.returned.length === 0) this.waiting.delete(route)
    return taken
  }
}
