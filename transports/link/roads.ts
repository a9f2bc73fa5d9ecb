// Routes messages to remote roots, preserving each sender's order while roots move.
import { Answers } from './answers.ts'
import { cellFor, deliverHere } from './deliver-here.ts'
import { crosses, isNode } from './border.ts'
import { Dispatch } from './dispatch.ts'
import { asksForMore, askTheWay, tellTheWay } from './asking.ts'
import { giveBack, giveWay } from './crossing.ts'
import { doubtTheRound, doubtTheWay } from './doubt.ts'
import { endSettling } from './settling.ts'
import { Flushes } from './flushes.ts'
import { Road } from './road.ts'
import { RoadMap } from './road-map.ts'
import { Links } from './links.ts'
import { LocalRoots } from './local-roots.ts'
import { Questions } from './questions.ts'
import { upwards } from '../../runtime/path.ts'
import type { AskerParts } from './askers.ts'
import type { Far } from '../../runtime/far.ts'
import type { Guide } from './guide.ts'
import type { Link } from './link.ts'
import type { Home } from './record.ts'
import { isMarkerAmong, markersLast } from './traveller.ts'
import type { Traveller } from './traveller.ts'

/** Messages awaiting a route per runtime, about one mailbox's capacity. Further messages become dead letters. */
export const heldMax = 100_000

export interface RoadParts extends AskerParts {
  readonly guide: Guide
}

export class Roads {
  readonly links: Links = new Links()
  readonly local: LocalRoots = new LocalRoots(this)
  readonly #parts: RoadParts
  readonly map: RoadMap = new RoadMap()
  readonly #questions = new Questions()
  readonly dispatch: Dispatch
  readonly flushes: Flushes
  readonly answers: Answers

  constructor(parts: RoadParts) {
    this.#parts = parts
    this.flushes = new Flushes(parts.host, parts.thread, (road) => this.#giveWay(road))
    this.answers = new Answers(parts.thread, this)
    this.dispatch = new Dispatch(parts.host, parts.thread, parts.replies)
  }

  /** Number of routes with a pending flush. */
  get flushing(): number {
    return this.flushes.count
  }

  /** Number of messages awaiting a route. */
  get held(): number {
    return this.#questions.held + this.map.held
  }

  /** Whether any queued message matches. */
  holds(of: (traveller: Traveller) => boolean): boolean {
    return this.map.holds(of) || this.#questions.holds(of)
  }

  /** Removes and returns the matching queued messages. */
  takeOut(of: (traveller: Traveller) => boolean): Traveller[] {
    return [...this.map.takeOut(of), ...this.#questions.takeOut(of)]
  }

  /** See `Resolver.resolve`. */
  resolve(path: string, answer: (home: Home | undefined) => void): void {
    this.#parts.guide.resolve(path, answer)
  }

  /** All cached routes. */
  all(): IterableIterator<Road> {
    return this.map.values()
  }

  /** Sends a message on its route, delivers it locally, or queues it behind a lookup. */
  route(traveller: Traveller): void {
    const { host } = this.#parts
    const { to } = traveller
    const road = this.map.to(to)
    if (road !== undefined) this.#along(road, traveller)
    // A local actor, or any path under a local root, needs no lookup.
    else if ((cellFor(host, to) ?? upwards(to.path, (top) => this.local.epochOf(top))) !== undefined)
      this.#arrive(traveller)
    else this.#ask(to.path, traveller)
  }

  /** The target is not local: forward the message and tell the sender the current home. */
  strayed(link: Link, traveller: Traveller): void {
    const road = this.map.to(traveller.to)
    const leadsBack = road?.isOpen === true && road.link === link
    // Earlier messages from the marker's owner have already been returned ahead of it.
    const isFirst = leadsBack && traveller.type === 'flush' && traveller.replyTo === link.thread
    if (isFirst) this.route(traveller)
    if (leadsBack) doubtTheWay(this.#parts, road, this.flushes, (home) => this.moved(home))
    else if (road?.isOpen === true && !road.told.has(link.thread)) {
      road.told.add(link.thread)
      link.moved(road.home)
    }
    if (road?.link !== link) doubtTheRound(this.#parts, traveller, (home) => this.moved(home))
    if (!isFirst) this.route(traveller)
  }

  /** A root's home is now known: route its queued messages before any newer ones. */
  placed(top: string): void {
    for (const marker of this.#routeAllTo(top)) this.route(marker)
  }

  /**
   * Routes the queued messages for a root and its descendants. Returns the flush markers, which must follow them
   * all.
   */
  #routeAllTo(top: string): Traveller[] {
    const markers: Traveller[] = []
    for (const [path, travellers] of this.#questions.about(top)) {
      // An earlier message may stop the root and thereby complete the other lookups.
      if (!this.#questions.close(path, travellers)) continue
      for (const one of travellers)
        if (one.type === 'flush') markers.push(one)
        else this.route(one)
    }
    return markers
  }

  /**
   * Invalidates the route to a root that stopped in another thread, possibly after an unobserved move. Its next
   * incarnation may be on another node.
   */
  endedAt({ top, epoch }: Home): void {
    const road = this.map.get(top)
    if (road === undefined || road.home.epoch > epoch) return
    const { link } = road
    if (!road.isOpen || link === undefined) road.isLeaving = true
    else if (!isNode(link.thread)) this.flushes.leave(road, link)
  }

  /** Whether local sends to the target are being queued. */
  isHeld(to: Far): boolean {
    return this.map.to(to)?.isOpen === false
  }

  /** Whether a message returned by `from` must be queued. */
  holdsBack(to: Far, from: number | undefined): boolean {
    return this.map.to(to)?.holdsBack(this.#parts.thread, from) === true
  }

  /** Applies a home update. The highest epoch wins. */
  moved(home: Home): void {
    const road = this.map.get(home.top)
    if (road === undefined || home.epoch <= road.home.epoch || home.thread === this.#parts.thread) return
    road.home = home
    road.told.clear()
    if (!road.isOpen || road.link === undefined) return
    if (road.isIdle) this.open(road)
    else this.flushes.begin(road, road.link)
  }

  /** A flush was acknowledged: everything sent on the old link has arrived. */
  flushed(id: number, home: Home | undefined): void {
    const road = this.flushes.take(id)
    if (road === undefined) return
    if (home !== undefined && home.epoch > road.home.epoch) road.home = home
    this.#settle(road, home !== undefined && !road.isLeaving)
  }

  linked(link: Link): void {
    this.links.set(link)
    for (const road of this.map.values()) {
      const isWaiting = !road.isOpen && road.flushId === undefined
      if (isWaiting && road.home.thread === link.thread) this.open(road)
    }
  }

  /** Retries blocked offers after a link has drained. */
  room(link: Link): void {
    if (link.isFull) return
    for (const traveller of this.dispatch.takeCrowded(link)) this.route(traveller)
  }

  /** Resolves the routes of a closed link again. Its unsent messages go first. */
  lost(link: Link, unsent: readonly Traveller[]): void {
    this.links.delete(link.thread)
    for (const road of this.map.values()) {
      if (road.link !== link) continue
      road.hold()
      this.flushes.forget(road)
      road.link = undefined
    }
    const others = this.map.holdFirst(unsent)
    this.#askAgainAbout(link.thread)
    for (const traveller of [...others, ...this.dispatch.takeCrowded(link)]) this.route(traveller)
  }

  /** Resolves the routes to a lost thread again, once the main thread has decided where its roots go. */
  threadLost(thread: number): void {
    this.links.lose(thread)
    this.#askAgainAbout(thread)
  }

  /** Opens a route, or holds it until a link to its home exists. */
  open(road: Road): void {
    const link = this.links.get(road.home.thread)
    if (link === undefined || link.isClosed) {
      road.hold()
      // The thread was lost while the lookup response was in flight.
      if (this.links.isLost(road.home.thread)) this.#askAgain(road)
      return
    }
    road.open(link)
    road.told.clear()
    for (const traveller of this.map.release(road)) this.#sendAlong(road, link, traveller)
  }

  /** Removes a route and reroutes its queued messages. */
  end(road: Road | undefined): void {
    if (road === undefined) return
    road.isOver = true
    road.isOpen = false
    this.flushes.forget(road)
    const held = this.map.delete(road)
    endSettling(this.#parts.host, road.top)
    for (const traveller of held) this.route(traveller)
    for (const run of road.whenOver.splice(0)) run()
  }

  #askAgainAbout(thread: number): void {
    for (const road of this.map.values().toArray())
      if (road.link === undefined || road.home.thread === thread) this.#askAgain(road)
  }

  #askAgain(road: Road): void {
    this.#parts.guide.resolve(road.top, (home) => {
      if (road.isOver || road.isOpen) return
      if (home !== undefined && home.epoch >= road.home.epoch) road.home = home
      // Flush even for a passivated entity: messages on the old link activate it and must arrive first.
      const isOnOldWay = home === undefined || road.link?.thread !== road.home.thread
      if (road.link?.isClosed === false && isOnOldWay) this.flushes.begin(road, road.link)
      else this.#settle(road, home !== undefined)
    })
  }

  /** Opens or removes a route, after flushing any bypass links. */
  #settle(road: Road, isNeeded: boolean): void {
    const isOpening = isNeeded && road.home.thread !== this.#parts.thread
    const past = road.takePast(isOpening ? this.links.get(road.home.thread) : undefined)
    if (past !== undefined) {
      road.link = past
      this.flushes.begin(road, past)
    } else if (isOpening) this.open(road)
    else this.end(road)
  }

  #along(road: Road, traveller: Traveller): void {
    const link = road.wayFor(traveller, this.#parts.thread, this.links)
    if (road.answers(traveller, this.#parts.thread)) this.#answer(road, traveller)
    else if (link !== undefined) this.#sendAlong(road, link, traveller)
    else if (isMarkerAmong(road.held, traveller)) return
    // Markers are exempt from the limit: there is one per route, and it must arrive.
    else if (this.held < heldMax || traveller.type === 'flush')
      this.map.hold(road, traveller, road.placeFor(traveller, this.#parts.thread))
    else this.dispatch.refuse(traveller, 'wire-full')
  }

  /** Handles a marker that must not be queued. It may be our own, returned by a runtime that is waiting for us. */
  #answer(road: Road, traveller: Traveller): void {
    const { link, home, flushId } = road
    const here = this.#parts.thread
    const isOwn = traveller.type === 'flush' && traveller.replyTo === here && traveller.id === flushId
    const send = (one: Traveller, back: Link): void => this.#sendAlong(road, back, one)
    if (isOwn && giveBack(road, { map: this.map, here, send }))
      this.flushed(flushId, home.thread === link?.thread ? undefined : home)
    else this.#arrive(traveller)
  }

  #sendAlong(road: Road, link: Link, traveller: Traveller): void {
    // Answer a marker at the node boundary, because its owner cannot be identified beyond it.
    if (traveller.type === 'flush' && crosses(traveller.replyTo, link.thread)) {
      if (road.isLeaving) this.answers.nobody(traveller)
      else this.answers.here(traveller.to.path, traveller)
      return
    }
    road.count(traveller, link)
    this.dispatch.send(link, traveller)
  }

  #ask(path: string, traveller: Traveller): void {
    if (this.held >= heldMax) return this.dispatch.refuse(traveller, 'wire-full')
    if (this.#questions.join(path, traveller)) return
    const travellers = this.#questions.open(path, traveller)
    const { guide, host, thread } = this.#parts
    askTheWay(guide, traveller, host.clock.now(), (found) => {
      // The lookup was already completed by another event.
      if (!this.#questions.close(path, travellers)) return
      const markers = typeof found === 'object' && found.thread !== thread ? this.#buildTo(found) : []
      let asksAgain = false
      for (const one of [...travellers, ...markers].toSorted(markersLast)) {
        const road = this.map.to(one.to)
        // A marker stays behind messages that need another lookup.
        const asks: boolean = one.type === 'flush' ? asksAgain : asksForMore(one, traveller, found)
        asksAgain ||= asks
        if (road !== undefined) this.#along(road, tellTheWay(road, one, this.links))
        else if (asks) this.route(one)
        else if (typeof found === 'string' && one.type !== 'flush') this.dispatch.refuse(one, found)
        else this.#arrive(one)
      }
    })
  }

  /** Creates a route if none exists. Returns the markers to send after all other messages. */
  #buildTo(home: Home): Traveller[] {
    if (this.map.get(home.top) !== undefined) return []
    const road = new Road(home)
    if (this.map.isFull) this.#forgetOldest()
    this.map.add(road)
    this.open(road)
    // Messages queued for other paths under this root must precede newer ones.
    return this.#routeAllTo(home.top)
  }

  /** Flushes before eviction, so that messages on a new route cannot overtake those in flight. */
  #forgetOldest(): void {
    const oldest = this.map.oldestOpen()
    if (oldest !== undefined) this.flushes.leave(oldest.road, oldest.link)
  }

  #giveWay(road: Road): void {
    giveWay(this.#parts, road, this, (one, link) => {
      if (link === undefined) this.#arrive(one)
      else this.#sendAlong(road, link, one)
    })
  }

  /** The path has no remote home: deliver locally or to dead letters. */
  #arrive(traveller: Traveller): void {
    const { host } = this.#parts
    const cell = cellFor(host, traveller.to)
    if (deliverHere(host, cell, traveller) || traveller.type !== 'flush') return
    if (cell !== undefined) this.answers.here(cell.path, traveller)
    else this.answers.nobody(traveller)
  }
}
