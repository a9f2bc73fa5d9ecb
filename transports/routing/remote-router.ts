// Routes messages to remote roots, preserving each sender's order while roots move.
import { Answers } from './answers.ts'
import { cellFor, deliverLocally } from './local-delivery.ts'
import { crossesNodeBoundary, isNode } from '../link/id-translation.ts'
import { Dispatcher } from './dispatcher.ts'
import { needsOwnLookup, lookUpHome, notifyPreviousHop } from './home-lookup.ts'
import { giveBack, giveWay } from './crossing.ts'
import { doubtTheRound, doubtTheWay } from './doubt.ts'
import { endSettling } from './settling.ts'
import { Flushes } from './flushes.ts'
import { Route } from './route.ts'
import { RouteCache } from './route-cache.ts'
import { LinkRegistry } from '../link/links.ts'
import { LocalRoots } from './local-roots.ts'
import { PendingLookups } from './pending-lookups.ts'
import { findInAncestors } from '../../runtime/path.ts'
import type { ReplyRouterDeps } from '../rpc/reply-router.ts'
import type { RemoteAddress } from '../../runtime/contracts/remote-address.ts'
import type { Resolver } from './resolver.ts'
import type { Link } from '../link/link.ts'
import type { Home } from '../link/record.ts'
import { isMarkerAmong, markersLast } from './routed-message.ts'
import type { RoutedMessage } from './routed-message.ts'

/** Messages awaiting a route per runtime, about one mailbox's capacity. Further messages become dead letters. */
export const heldMax = 100_000

export interface RemoteRouterDeps extends ReplyRouterDeps {
  readonly guide: Resolver
}

export class RemoteRouter {
  readonly links: LinkRegistry = new LinkRegistry()
  readonly local: LocalRoots = new LocalRoots(this)
  readonly #deps: RemoteRouterDeps
  readonly map: RouteCache = new RouteCache()
  readonly #lookups = new PendingLookups()
  readonly dispatch: Dispatcher
  readonly flushes: Flushes
  readonly answers: Answers

  constructor(deps: RemoteRouterDeps) {
    this.#deps = deps
    this.flushes = new Flushes(deps.host, deps.thread, (route) => this.#giveWay(route))
    this.answers = new Answers(deps.thread, this)
    this.dispatch = new Dispatcher(deps.host, deps.thread, deps.replies)
  }

  /** Number of routes with a pending flush. */
  get flushing(): number {
    return this.flushes.count
  }

  /** Number of messages awaiting a route. */
  get held(): number {
    return this.#lookups.held + this.map.held
  }

  /** Whether any queued message matches. */
  holds(matches: (routed: RoutedMessage) => boolean): boolean {
    return this.map.holds(matches) || this.#lookups.holds(matches)
  }

  /** Removes and returns the matching queued messages. */
  takeOut(matches: (routed: RoutedMessage) => boolean): RoutedMessage[] {
    return [...this.map.takeOut(matches), ...this.#lookups.takeOut(matches)]
  }

  /** See `Resolver.resolve`. */
  resolve(path: string, answer: (home: Home | undefined) => void): void {
    this.#deps.guide.resolve(path, answer)
  }

  /** All cached routes. */
  all(): IterableIterator<Route> {
    return this.map.values()
  }

  /** Sends a message on its route, delivers it locally, or queues it behind a lookup. */
  route(routed: RoutedMessage): void {
    const { host } = this.#deps
    const { to } = routed
    const route = this.map.to(to)
    if (route !== undefined) this.#sendOrQueue(route, routed)
    // A local actor, or any path under a local root, needs no lookup.
    else if (
      (cellFor(host, to) ?? findInAncestors(to.path, (rootPath) => this.local.epochOf(rootPath))) !==
      undefined
    )
      this.#deliverLocally(routed)
    else this.#lookUp(to.path, routed)
  }

  /** The target is not local: forward the message and tell the sender the current home. */
  forward(link: Link, routed: RoutedMessage): void {
    const route = this.map.to(routed.to)
    const leadsBack = route?.isOpen === true && route.link === link
    // Earlier messages from the marker's owner have already been returned ahead of it.
    const isFirst = leadsBack && routed.type === 'flush' && routed.replyTo === link.thread
    if (isFirst) this.route(routed)
    if (leadsBack) doubtTheWay(this.#deps, route, this.flushes, (home) => this.moved(home))
    else if (route?.isOpen === true && !route.notified.has(link.thread)) {
      route.notified.add(link.thread)
      link.moved(route.home)
    }
    if (route?.link !== link) doubtTheRound(this.#deps, routed, (home) => this.moved(home))
    if (!isFirst) this.route(routed)
  }

  /** A root's home is now known: route its queued messages before any newer ones. */
  placed(rootPath: string): void {
    for (const marker of this.#routeAllTo(rootPath)) this.route(marker)
  }

  /**
   * Routes the queued messages for a root and its descendants. Returns the flush markers, which must follow them
   * all.
   */
  #routeAllTo(rootPath: string): RoutedMessage[] {
    const markers: RoutedMessage[] = []
    for (const [path, queued] of this.#lookups.under(rootPath)) {
      // An earlier message may stop the root and thereby complete the other lookups.
      if (!this.#lookups.close(path, queued)) continue
      for (const one of queued)
        if (one.type === 'flush') markers.push(one)
        else this.route(one)
    }
    return markers
  }

  /**
   * Invalidates the route to a root that stopped in another thread, possibly after an unobserved move. Its next
   * incarnation may be on another node.
   */
  endedAt({ top: rootPath, epoch }: Home): void {
    const route = this.map.get(rootPath)
    if (route === undefined || route.home.epoch > epoch) return
    const { link } = route
    if (!route.isOpen || link === undefined) route.isLeaving = true
    else if (!isNode(link.thread)) this.flushes.leave(route, link)
  }

  /** Whether local sends to the target are being queued. */
  isHeld(to: RemoteAddress): boolean {
    return this.map.to(to)?.isOpen === false
  }

  /** Whether a message returned by `from` must be queued. */
  holdsBack(to: RemoteAddress, from: number | undefined): boolean {
    return this.map.to(to)?.holdsBack(this.#deps.thread, from) === true
  }

  /** Applies a home update. The highest epoch wins. */
  moved(home: Home): void {
    const route = this.map.get(home.top)
    if (route === undefined || home.epoch <= route.home.epoch || home.thread === this.#deps.thread) return
    route.home = home
    route.notified.clear()
    if (!route.isOpen || route.link === undefined) return
    if (route.isIdle) this.open(route)
    else this.flushes.begin(route, route.link)
  }

  /** A flush was acknowledged: everything sent on the old link has arrived. */
  flushed(id: number, home: Home | undefined): void {
    const route = this.flushes.take(id)
    if (route === undefined) return
    if (home !== undefined && home.epoch > route.home.epoch) route.home = home
    this.#settle(route, home !== undefined && !route.isLeaving)
  }

  linked(link: Link): void {
    this.links.set(link)
    for (const route of this.map.values()) {
      const isWaiting = !route.isOpen && route.flushId === undefined
      if (isWaiting && route.home.thread === link.thread) this.open(route)
    }
  }

  /** Retries blocked offers after a link has drained. */
  room(link: Link): void {
    if (link.isFull) return
    for (const routed of this.dispatch.takeBlockedOffers(link)) this.route(routed)
  }

  /** Resolves the routes of a closed link again. Its unsent messages go first. */
  lost(link: Link, unsent: readonly RoutedMessage[]): void {
    this.links.delete(link.thread)
    for (const route of this.map.values()) {
      if (route.link !== link) continue
      route.hold()
      this.flushes.forget(route)
      route.link = undefined
    }
    const others = this.map.holdFirst(unsent)
    this.#resolveRoutesTo(link.thread)
    for (const routed of [...others, ...this.dispatch.takeBlockedOffers(link)]) this.route(routed)
  }

  /** Resolves the routes to a lost thread again, once the main thread has decided where its roots go. */
  threadLost(thread: number): void {
    this.links.lose(thread)
    this.#resolveRoutesTo(thread)
  }

  /** Opens a route, or holds it until a link to its home exists. */
  open(route: Route): void {
    const link = this.links.get(route.home.thread)
    if (link === undefined || link.isClosed) {
      route.hold()
      // The thread was lost while the lookup response was in flight.
      if (this.links.isLost(route.home.thread)) this.#resolveAgain(route)
      return
    }
    route.open(link)
    route.notified.clear()
    for (const routed of this.map.release(route)) this.#send(route, link, routed)
  }

  /** Removes a route and reroutes its queued messages. */
  end(route: Route | undefined): void {
    if (route === undefined) return
    route.isOver = true
    route.isOpen = false
    this.flushes.forget(route)
    const held = this.map.delete(route)
    endSettling(this.#deps.host, route.top)
    for (const routed of held) this.route(routed)
    for (const run of route.whenOver.splice(0)) run()
  }

  #resolveRoutesTo(thread: number): void {
    for (const route of this.map.values().toArray())
      if (route.link === undefined || route.home.thread === thread) this.#resolveAgain(route)
  }

  #resolveAgain(route: Route): void {
    this.#deps.guide.resolve(route.top, (home) => {
      if (route.isOver || route.isOpen) return
      if (home !== undefined && home.epoch >= route.home.epoch) route.home = home
      // Flush even for a passivated entity: messages on the old link activate it and must arrive first.
      const isOnOldLink = home === undefined || route.link?.thread !== route.home.thread
      if (route.link?.isClosed === false && isOnOldLink) this.flushes.begin(route, route.link)
      else this.#settle(route, home !== undefined)
    })
  }

  /** Opens or removes a route, after flushing any bypass links. */
  #settle(route: Route, isNeeded: boolean): void {
    const isOpening = isNeeded && route.home.thread !== this.#deps.thread
    const past = route.takeBypassLink(isOpening ? this.links.get(route.home.thread) : undefined)
    if (past !== undefined) {
      route.link = past
      this.flushes.begin(route, past)
    } else if (isOpening) this.open(route)
    else this.end(route)
  }

  #sendOrQueue(route: Route, routed: RoutedMessage): void {
    const link = route.linkFor(routed, this.#deps.thread, this.links)
    if (route.mustAnswer(routed, this.#deps.thread)) this.#answer(route, routed)
    else if (link !== undefined) this.#send(route, link, routed)
    else if (isMarkerAmong(route.held, routed)) return
    // Markers are exempt from the limit: there is one per route, and it must arrive.
    else if (this.held < heldMax || routed.type === 'flush')
      this.map.hold(route, routed, route.queueIndexFor(routed, this.#deps.thread))
    else this.dispatch.refuse(routed, 'wire-full')
  }

  /** Handles a marker that must not be queued. It may be our own, returned by a runtime that is waiting for us. */
  #answer(route: Route, routed: RoutedMessage): void {
    const { link, home, flushId } = route
    const here = this.#deps.thread
    const isOwn = routed.type === 'flush' && routed.replyTo === here && routed.id === flushId
    const send = (one: RoutedMessage, back: Link): void => this.#send(route, back, one)
    if (isOwn && giveBack(route, { map: this.map, here, send }))
      this.flushed(flushId, home.thread === link?.thread ? undefined : home)
    else this.#deliverLocally(routed)
  }

  #send(route: Route, link: Link, routed: RoutedMessage): void {
    // Answer a marker at the node boundary, because its owner cannot be identified beyond it.
    if (routed.type === 'flush' && crossesNodeBoundary(routed.replyTo, link.thread)) {
      if (route.isLeaving) this.answers.nobody(routed)
      else this.answers.here(routed.to.path, routed)
      return
    }
    route.count(routed, link)
    this.dispatch.send(link, routed)
  }

  #lookUp(path: string, routed: RoutedMessage): void {
    if (this.held >= heldMax) return this.dispatch.refuse(routed, 'wire-full')
    if (this.#lookups.join(path, routed)) return
    const queued = this.#lookups.open(path, routed)
    const { guide, host, thread } = this.#deps
    lookUpHome(guide, routed, host.clock.now(), (found) => {
      // The lookup was already completed by another event.
      if (!this.#lookups.close(path, queued)) return
      const markers = typeof found === 'object' && found.thread !== thread ? this.#createRoute(found) : []
      let asksAgain = false
      for (const one of [...queued, ...markers].toSorted(markersLast)) {
        const route = this.map.to(one.to)
        // A marker stays behind messages that need another lookup.
        const asks: boolean = one.type === 'flush' ? asksAgain : needsOwnLookup(one, routed, found)
        asksAgain ||= asks
        if (route !== undefined) this.#sendOrQueue(route, notifyPreviousHop(route, one, this.links))
        else if (asks) this.route(one)
        else if (typeof found === 'string' && one.type !== 'flush') this.dispatch.refuse(one, found)
        else this.#deliverLocally(one)
      }
    })
  }

  /** Creates a route if none exists. Returns the markers to send after all other messages. */
  #createRoute(home: Home): RoutedMessage[] {
    if (this.map.get(home.top) !== undefined) return []
    const route = new Route(home)
    if (this.map.isFull) this.#evictOldest()
    this.map.add(route)
    this.open(route)
    // Messages queued for other paths under this root must precede newer ones.
    return this.#routeAllTo(home.top)
  }

  /** Flushes before eviction, so that messages on a new route cannot overtake those in flight. */
  #evictOldest(): void {
    const oldest = this.map.oldestOpen()
    if (oldest !== undefined) this.flushes.leave(oldest.route, oldest.link)
  }

  #giveWay(route: Route): void {
    giveWay(this.#deps, route, this, (one, link) => {
      if (link === undefined) this.#deliverLocally(one)
      else this.#send(route, link, one)
    })
  }

  /** The path has no remote home: deliver locally or to dead letters. */
  #deliverLocally(routed: RoutedMessage): void {
    const { host } = this.#deps
    const cell = cellFor(host, routed.to)
    if (deliverLocally(host, cell, routed) || routed.type !== 'flush') return
    if (cell !== undefined) this.answers.here(cell.path, routed)
    else this.answers.nobody(routed)
  }
}
