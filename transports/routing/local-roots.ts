// Tracks the roots hosted by this runtime and updates their routes as they move in and out.
import { Route } from './route.ts'
import type { Flushes } from './flushes.ts'
import type { Home } from '../link/record.ts'
import type { RouteCache } from './route-cache.ts'

/** The router operations used here. */
export interface RouterView {
  readonly map: RouteCache
  readonly flushes: Flushes
  /** Opens a route to its home. */
  open(route: Route): void
  /** Removes a route. */
  end(route: Route | undefined): void
}

export class LocalRoots {
  readonly #epochs = new Map<string, number>()
  readonly #router: RouterView

  constructor(router: RouterView) {
    this.#router = router
  }

  /** Undefined unless the root is local. */
  epochOf(rootPath: string): number | undefined {
    return this.#epochs.get(rootPath)
  }

  /** A root is moving out: queue its messages until the new home is known. */
  moveStarted(home: Home): void {
    this.#epochs.delete(home.top)
    this.#router.map.add(new Route(home))
  }

  /** The move has completed. */
  movedOut(home: Home): void {
    const { map, flushes } = this.#router
    const route = map.get(home.top)
    if (route === undefined || route.isOpen) return
    route.home = home
    this.#router.open(route)
    // The root stopped at its new home before the move was confirmed here.
    if (route.isLeaving && route.isOpen && route.link !== undefined) flushes.leave(route, route.link)
  }

  /** The move was aborted: deliver the queued messages locally. */
  moveAborted(rootPath: string, epoch: number): void {
    this.#epochs.set(rootPath, epoch)
    this.#router.end(this.#router.map.get(rootPath))
  }

  /**
   * A root has moved in. Messages sent on its old route may still be in flight and will be forwarded back, so all
   * other messages must wait for them. Returns whether such a route is being flushed.
   */
  movedIn(home: Home): boolean {
    this.#epochs.set(home.top, home.epoch)
    const { map, flushes } = this.#router
    const route = map.get(home.top)
    if (route === undefined) return false
    route.home = home
    if (route.isOpen && route.link !== undefined && !route.link.isClosed) {
      flushes.begin(route, route.link)
      return true
    }
    // The route is already held: either a flush is in flight or nothing was ever sent.
    if (route.flushId !== undefined && route.link?.isClosed === false) return true
    this.#router.end(route)
    return false
  }

  /** Calls `run` once all messages sent on the root's old route have returned; immediately if there are none. */
  whenSettled(rootPath: string, run: () => void): void {
    const route = this.#router.map.get(rootPath)
    if (route === undefined) run()
    else route.whenOver.push(run)
  }

  /** A root has stopped. */
  stopped(rootPath: string): void {
    this.#epochs.delete(rootPath)
  }
}
