// The state machine of routes, which keeps each sender's order while actors move. docs/internals/ordering.md has the
// argument. It rests on three invariants:
// 1. A route uses one link at a time, and leaves it only after its fence is acknowledged or the link is lost.
// 2. After a receiver returns a message, it returns all later ones for that path on that link, until the fence.
// 3. A fence waits for no lookup, only for the fence of the next hop.
import { backoffMs } from '../../runtime/time/backoff.ts'
import { Deadline } from '../../runtime/time/timer-queue.ts'
import { Dispatcher } from './dispatcher.ts'
import { LinkRegistry } from '../link/links.ts'
import { LocalRoots } from './local-roots.ts'
import { RouteTable } from './route-table.ts'
import { crossesNodeBoundary, isNode } from '../link/id-translation.ts'
import { deliverLocally } from './local-delivery.ts'
import { findInAncestors } from '../../runtime/contracts/path.ts'
import { localSenderOf } from './routed-message.ts'
import type { DeadReason } from '../../runtime/messaging/dead-letters.ts'
import type { Home } from '../link/record.ts'
import type { Link } from '../link/link.ts'
import type { RemoteAddress } from '../../runtime/contracts/remote-address.ts'
import type { ReplyRouterDeps } from '../rpc/reply-router.ts'
import type { Resolver } from './resolver.ts'
import type { Route } from './route.ts'
import type { RoutedMessage } from './routed-message.ts'
import type { CarriedAsk, Visitor } from './visitor.ts'

/** Messages awaiting a route per runtime, about one mailbox's capacity. Further messages become dead letters. */
export const heldMax = 100_000
/** Like `heldMax`, for returned messages, of which a full link can hold several times as many. */
export const heldReturnedMax = 500_000
/** Routes cached per runtime. The oldest is drained and resolved again on demand. */
export const routesMax = 100_000
/** Successive homes that may return all of a route's messages before those fail with `actor-unknown`. */
export const homesTriedMax = 32
/** Longest delay between attempts to deliver returned messages. */
export const routeRetryMsMax = 128

export interface RemoteRouterDeps extends ReplyRouterDeps {
  readonly resolver: Resolver
}

/** Observes the routes on which local actors send. */
export interface SendObserver {
  sent(route: Route, sender: string): void
}

export class RemoteRouter {
  readonly links: LinkRegistry = new LinkRegistry()
  readonly routes: RouteTable = new RouteTable()
  readonly local: LocalRoots
  readonly dispatch: Dispatcher
  readonly observers: Set<SendObserver> = new Set()
  /** Set on the main thread. */
  visitor: Visitor | undefined = undefined
  readonly #deps: RemoteRouterDeps
  /** Only a main thread relays, between its workers and other nodes. */
  #isRelay: boolean

  constructor(deps: RemoteRouterDeps) {
    this.#deps = deps
    this.#isRelay = deps.thread === 0
    this.local = new LocalRoots(deps.host)
    this.dispatch = new Dispatcher(deps)
  }

  /** Number of messages awaiting a route. */
  get held(): number {
    return this.routes.held
  }

  /** Paths whose route is not open. */
  get blocked(): string[] {
    return [...this.routes.values()].flatMap(({ path, state }) => (state === 'open' ? [] : [path]))
  }

  /** See `Resolver.resolve`. */
  resolve(path: string, answer: (home: Home | undefined) => void): void {
    this.#deps.resolver.resolve(path, answer)
  }

  /** Sends a message on its route, queues it, or delivers it locally. */
  route(routed: RoutedMessage): void {
    const { to, upstream } = routed
    const route = this.routes.find(to)
    const link = route?.openLink
    if (route !== undefined && link !== undefined && mayRelay(upstream, link)) {
      if (link.isFull && routed.type === 'message') this.dispatch.refuse(routed, 'wire-full')
      else this.#send(route, link, routed)
    } else if (route === undefined && this.local.has(to.path)) deliverLocally(this.#deps.host, routed)
    else if (this.held >= heldMax) this.dispatch.refuse(routed, 'wire-full')
    else if (route === undefined) this.#create(routed)
    else {
      this.routes.hold(route, 'queue', routed)
      // The upstream runtime expects the actor elsewhere than this route does, and either may be stale.
      this.drain(route)
    }
  }

  /** Whether `receive` would send a tell or ask from `upstream` on the route at once. */
  canRelay(upstream: Link, route: Route): boolean {
    const link = route.openLink
    if (!this.#isRelay || link === undefined || link.isFull || upstream.isClosed) return false
    return mayRelay(upstream, link) && !(upstream.rejected.size > 0 && upstream.rejected.has(route.path))
  }

  /** Counts a message that is about to be sent on an open route. */
  countSent(route: Route, sender: string | undefined): void {
    route.sent++
    if (sender === undefined) return
    if (sender !== route.sender) {
      route.hasOtherSenders ||= route.sender !== undefined
      route.sender = sender
    }
    if (this.observers.size > 0) for (const observer of this.observers) observer.sent(route, sender)
  }

  /** Handles a message from another runtime that could not be put straight into a mailbox. */
  receive(link: Link, routed: RoutedMessage): void {
    const { path } = routed.to
    if (routed.type !== 'kill' && link.rejected.has(path)) this.#reject(link, routed)
    else if (this.#isRelay) this.route(routed)
    else if (this.local.has(path)) deliverLocally(this.#deps.host, routed)
    else this.#reject(link, routed)
  }

  /** Handles a message that came back on `link`, or that was still unsent when `link` closed. */
  takeBack(link: Link, routed: RoutedMessage): void {
    const route = this.routes.get(routed.to.path)
    if (route?.link !== link) {
      // A kill uses the signal lane, so it can return after the fence. For other messages the peer is at fault.
      if (routed.type === 'kill') this.route(routed)
      else this.dispatch.refuse(routed, 'sender-elsewhere')
      return
    }
    if (this.held < heldReturnedMax) this.routes.hold(route, 'returned', routed)
    else this.dispatch.refuse(routed, 'wire-full')
    if (!link.isClosed) this.drain(route)
  }

  /** Acknowledges a fence once each earlier message for the path is in a mailbox, a dead letter or returned. */
  fence(link: Link, to: RemoteAddress): void {
    const route = this.routes.get(to.path)
    const acknowledge = (): void => {
      const held = route === undefined ? [] : this.routes.take(route, ({ upstream }) => upstream === link)
      for (const routed of held) this.dispatch.sendBack(link, routed)
      link.rejected.delete(to.path)
      link.acknowledgeFence(to)
    }
    if (route?.link === undefined || !mayRelay(link, route.link)) acknowledge()
    else this.whenDrained(route, link, acknowledge)
  }

  /** Handles the acknowledgement of a fence. */
  acknowledged(link: Link, path: string): void {
    const route = this.routes.get(path)
    if (route?.state === 'draining' && route.link === link) this.#drained(route)
  }

  /** Queues an open route's messages until those in flight are accepted or back, then resolves it again. */
  drain(route: Route): void {
    if (route.state !== 'open') return
    route.state = 'draining'
    if (route.unconfirmed === 0) this.#drained(route)
    else route.link?.fence(route)
  }

  /** Drains a route that has a link, and calls `run` while nothing is in flight. */
  whenDrained(route: Route, key: object, run: () => void): void {
    route.onDrained ??= new Map()
    route.onDrained.set(key, run)
    this.drain(route)
  }

  /** Resolves the routes to a root and its descendants again. */
  invalidate(rootPath: string): void {
    for (const route of this.routes.under(rootPath))
      if (route.state === 'resolving') this.#resolve(route)
      else this.drain(route)
  }

  /** Drains a route if the directory now gives another home, or skips its retry delay. */
  revalidate(route: Route): void {
    if (route.backoff !== undefined) this.#resolve(route)
    else if (route.state === 'open')
      this.resolve(route.path, (home) => {
        if (!isSameHome(home, route.home)) this.drain(route)
      })
  }

  /** A root has started here, moved in, or resumed after an aborted move. */
  host(home: Home): void {
    this.local.add(home)
    this.invalidate(home.top)
    this.local.setSettling(home.top, this.routes.under(home.top).length > 0)
  }

  linked(link: Link): void {
    this.links.set(link)
    for (const route of this.routes.waiting.values().toArray())
      if (route.backoff !== undefined && route.home?.thread === link.thread) this.#resolve(route)
  }

  /** Treats the fences of a closed link as acknowledged. Its messages in flight are lost. */
  lost(link: Link): void {
    if (this.links.get(link.thread) === link) this.links.delete(link.thread)
    for (const route of this.routes.values().toArray()) if (route.link === link) this.#drained(route)
  }

  /** At shutdown, after the workers have exited: returns all held and later messages to their origins. */
  stopRelaying(): void {
    this.#isRelay = false
    for (const route of this.routes.waiting.values().toArray())
      for (const routed of this.routes.take(route, ({ upstream }) => upstream !== undefined))
        if (routed.upstream !== undefined) this.#reject(routed.upstream, routed)
  }

  #create(routed: RoutedMessage): void {
    const { path } = routed.to
    if (this.routes.size >= routesMax) this.#evict()
    this.#dropIdle()
    // A descendant shares its ancestor's home. A stale guess only causes a return.
    const above = findInAncestors(path, (ancestor) => this.routes.get(ancestor))
    const route = this.routes.add(path)
    this.routes.hold(route, 'queue', routed)
    if (routed.upstream === undefined && above?.openLink !== undefined) {
      route.home = above.home
      this.#open(route, above.openLink)
    } else this.#resolve(route)
  }

  /** Examines several routes for each new one, so that the table follows recent traffic. */
  #dropIdle(): void {
    const nowMs = this.#deps.host.clock.now()
    for (let left = 4; left > 0; left--) {
      const idle = this.routes.nextIfIdle(nowMs)
      if (idle !== undefined) this.drain(idle)
    }
  }

  #evict(): void {
    // A route that is in use reopens, so evict more than one while the table is over its limit.
    const open = this.routes.values().filter(({ state }) => state === 'open')
    for (const route of open.take(this.routes.size > routesMax ? 2 : 1).toArray()) {
      this.routes.moveToBack(route)
      this.drain(route)
    }
  }

  #drained(route: Route): void {
    const { returned, onDrained } = route
    const hasFailed = returned.length > 0 && returned.length >= route.unconfirmed
    if (!hasFailed) route.failedAttempts = route.homesTried = 0
    route.state = 'resolving'
    route.link = route.sender = route.onDrained = undefined
    route.hasOtherSenders = route.hasTells = false
    this.routes.requeueReturned(route)
    for (const run of onDrained?.values() ?? []) run()
    if (hasFailed) this.#retry(route)
    else this.#resolve(route)
  }

  /** Directories can disagree for a while, so the delay doubles from the second failure on. */
  #retry(route: Route): void {
    if (++route.failedAttempts < 2 || route.queue.length === 0) return this.#resolve(route)
    const { timers, clock } = this.#deps.host
    route.backoff = new Deadline(() => this.#resolve(route))
    timers.add(route.backoff, clock.now() + backoffMs(1, route.failedAttempts - 2, routeRetryMsMax))
  }

  #resolve(route: Route): void {
    const { host, resolver } = this.#deps
    // A callback may have resolved it already.
    if (route.state !== 'resolving') return
    if (route.backoff !== undefined) host.timers.remove(route.backoff)
    route.backoff = undefined
    if (route.queue.length === 0 || this.local.has(route.path)) return this.#close(route)
    const lookup = (route.lookup = [...route.queue])
    // Only a message activates an entity, and only an offer waits for capacity.
    const first = lookup.find(({ envelope }) => envelope !== undefined)
    const answer = (found: Home | DeadReason | undefined): void => {
      if (route.lookup !== lookup) return
      route.lookup = undefined
      if (this.local.has(route.path)) this.#close(route)
      else if (typeof found === 'object') this.#found(route, found)
      else {
        // The answer may be stale for messages that were queued later, and other offers have their own deadlines.
        const waits = (one: RoutedMessage): boolean =>
          found === 'entities-full' && one.type === 'offer' && one !== first
        this.#fail(route, new Set(lookup.filter((one) => !waits(one))), found ?? 'actor-unknown')
      }
    }
    const waitMs = first?.type === 'offer' ? Math.max(0, first.offer.dueMs - host.clock.now()) : 0
    if (lookup.length === 1 && first?.type === 'message' && mayBeCarried(first))
      this.visitor?.begin(first.envelope, (link) => this.#takeAsk(route, lookup, link))
    if (route.lookup !== lookup) return
    if (first === undefined || resolver.awaken === undefined) resolver.resolve(route.path, answer)
    else resolver.awaken(route.path, waitMs, answer)
  }

  /** The receiver accepts the ask before a later lookup is answered, and never returns it. So it needs no fence. */
  #takeAsk(route: Route, lookup: readonly RoutedMessage[], link: Link): CarriedAsk | undefined {
    const [routed] = route.queue
    if (route.lookup !== lookup || route.queue.length > 1 || routed === undefined || routed !== lookup[0])
      return undefined
    if (!mayRelay(routed.upstream, link) || routed.upstream?.isClosed === true) return undefined
    const ask = this.dispatch.carry(link, routed)
    if (ask === undefined) return undefined
    this.routes.take(route)
    this.#close(route)
    return ask
  }

  #found(route: Route, home: Home): void {
    if (!isSameHome(home, route.home)) route.homesTried++
    route.home = home
    const link = this.links.get(home.thread)
    if (route.homesTried > homesTriedMax) this.#fail(route, new Set(route.queue), 'actor-unknown')
    // The link is not connected yet, or the answer is stale.
    else if (link === undefined || link.isClosed) this.#retry(route)
    else this.#open(route, link)
  }

  #fail(route: Route, failed: ReadonlySet<RoutedMessage>, reason: DeadReason): void {
    route.failedAttempts = route.homesTried = 0
    for (const routed of this.routes.take(route, (one) => failed.has(one)))
      this.dispatch.refuse(routed, reason)
    this.#resolve(route)
  }

  #open(route: Route, link: Link): void {
    route.state = 'open'
    route.link = link
    route.sentBeforeOpen = route.sent
    for (const routed of this.routes.take(route)) {
      const { upstream } = routed
      // A write can close the link.
      if (route.openLink !== link) this.route(routed)
      else if (upstream === undefined || mayRelay(upstream, link)) this.#send(route, link, routed)
      else this.#reject(upstream, routed)
    }
  }

  /** Removes a route that has nothing in flight, and delivers its queue to the local actor. */
  #close(route: Route): void {
    route.state = 'closed'
    route.lookup = undefined
    this.routes.delete(route)
    const rootPath = this.local.settlingRootOf(route.path)
    if (rootPath !== undefined) this.local.setSettling(rootPath, this.routes.under(rootPath).length > 0)
    for (const routed of this.routes.take(route)) if (!this.#isOrphan(routed)) this.route(routed)
  }

  #send(route: Route, link: Link, routed: RoutedMessage): void {
    if (this.#isOrphan(routed)) return
    if (routed.envelope?.origin === undefined) this.routes.noteTell(route)
    this.countSent(route, localSenderOf(routed))
    this.dispatch.send(link, routed)
  }

  /** Fails a message whose origin is lost: its sender may already be sending from elsewhere. */
  #isOrphan(routed: RoutedMessage): boolean {
    const { upstream } = routed
    if (upstream?.isClosed !== true) return false
    this.dispatch.refuse(routed, isNode(upstream.thread) ? 'node-lost' : 'thread-lost')
    return true
  }

  #reject(link: Link, routed: RoutedMessage): void {
    if (routed.type !== 'kill') link.rejected.add(routed.to.path)
    this.dispatch.sendBack(link, routed)
    // A correct peer fences each rejected path, and has one route per path.
    if (link.rejected.size > routesMax + heldReturnedMax) link.wire.cut()
  }
}

/** A message from another runtime may only be passed into or out of this node. */
function mayRelay(upstream: Link | undefined, next: Link): boolean {
  return upstream === undefined || crossesNodeBoundary(upstream.thread, next.thread)
}

/** A local actor that moves waits for its messages on their routes. */
function mayBeCarried(routed: RoutedMessage): boolean {
  return routed.envelope?.origin?.isAsk === true && localSenderOf(routed) === undefined
}

function isSameHome(one: Home | undefined, other: Home | undefined): boolean {
  return one?.thread === other?.thread && one?.epoch === other?.epoch
}
