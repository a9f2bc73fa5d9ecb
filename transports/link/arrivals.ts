// Handles each record that a runtime receives on its links.
import { Cell } from '../../runtime/cell.ts'
import { absent, settling } from '../../runtime/cell-flags.ts'
import { Clearing } from './clearing.ts'
import { deliverHere } from './deliver-here.ts'
import { Envelope } from '../../runtime/envelope.ts'
import { Fault } from '../../runtime/fault.ts'
import { deliver, deliverToNobody } from '../../runtime/router.ts'
import { isNode } from './border.ts'
import { LostWays } from './lost-ways.ts'
import * as record from './record.ts'
import { Reception } from './reception.ts'
import type { AskerParts, Askers } from './askers.ts'
import type { Host } from '../../runtime/cell.ts'
import type { Far } from '../../runtime/far.ts'
import type { Arrival } from './lane-reader.ts'
import type { Link } from './link.ts'
import type { Border } from './border.ts'
import type { Beside } from './record.ts'
import type { Desk } from './reception.ts'
import type { ReplyTable } from './reply-table.ts'
import type { Traveller } from './traveller.ts'
import type { Roads } from './roads.ts'

/** Never assigned to a request, so a reply with this id counts as late. */
const nobodysQuestion = 0

export interface ArrivalParts extends AskerParts {
  readonly askers: Askers
  /** Set on the main thread of a cluster node. */
  readonly border?: Border | undefined
  /** Whether `node` may send on behalf of `sender`, directly or through a forwarding node. Rejections are counted. */
  maySpeak?(node: number, sender: string, sentOnBy: number, to: string): boolean
}

export class Arrivals {
  readonly clearing: Clearing
  readonly lostWays: LostWays
  readonly #host: Host
  readonly #thread: number
  readonly #roads: Roads
  readonly #replies: ReplyTable
  readonly #askers: Askers
  readonly #reception: Reception
  readonly #border: Border | undefined
  readonly #maySpeak: ArrivalParts['maySpeak']

  constructor(at: ArrivalParts, roads: Roads, desk: Desk) {
    this.#host = at.host
    this.#thread = at.thread
    this.#replies = at.replies
    this.#roads = roads
    this.lostWays = new LostWays(roads, at.border)
    this.clearing = new Clearing(roads, at.replies)
    this.#askers = at.askers
    this.#reception = new Reception(at.host, { roads, clearing: this.clearing, desk })
    this.#border = at.border
    this.#maySpeak = at.maySpeak?.bind(at)
  }

  take(link: Link, arrival: Arrival<Far>): void {
    if (isNode(link.thread) && !this.#crossesIn(link.thread, arrival)) {
      this.#bury(arrival)
      return
    }
    const { kind, id, payload } = arrival
    if (kind === record.tell) this.#takeTell(link, arrival)
    else if (kind < record.reply || kind === record.flush) this.#takeRouted(link, arrival)
    else if (kind === record.reply) this.#askers.take(id, link.thread)?.settle(payload)
    else if (kind === record.refusal) this.#askers.take(id, link.thread)?.refuse(faultOf(payload))
    else this.#reception.take(link, arrival)
  }

  /**
   * Makes a dead letter with no sender and no reply. Correct nodes can cause this too, if the sender moved while
   * the message was in flight.
   */
  #bury({ kind, to, name, payload }: Arrival<Far>): void {
    const isMessage = kind === record.tell || kind === record.ask || kind === record.offer
    if (to === undefined || !isMessage) return
    deliverToNobody(this.#host, new Envelope(to, name, payload, undefined, undefined), 'sender-elsewhere')
  }

  /** Translates another node's runtime ids and returns whether the record is authorized. */
  #crossesIn(node: number, arrival: Arrival<Far>): boolean {
    const { kind, from, to, beside } = arrival
    if (beside !== undefined) arrival.beside = this.#border?.besideIn(beside, node)
    const isQuestion = kind === record.ask || kind === record.offer
    if (isQuestion && arrival.beside?.replyTo !== undefined) this.#askedBy(node, arrival, arrival.beside)
    const isHome = kind === record.moved || (kind === record.flushed && arrival.payload !== null)
    if (isHome) arrival.payload = this.#border?.homeIn(arrival.payload) ?? null
    if (kind === record.moved && arrival.payload === null) return false
    if (from === undefined) return true
    return this.#maySpeak?.(arrival.beside?.via?.[0] ?? node, from.path, node, to?.path ?? '') !== false
  }

  /**
   * A node proxies any request it forwards, so the request is either the sender's own or one of ours coming back.
   * If ours is no longer pending, its id is cleared, because it could match an unrelated request on the sender.
   */
  #askedBy(node: number, arrival: Arrival<Far>, beside: Beside): void {
    const isOwn = beside.replyTo === this.#thread
    if (isOwn && this.#replies.peek(arrival.id, node) !== undefined) return
    if (isOwn) arrival.id = nobodysQuestion
    arrival.beside = { ...beside, replyTo: node }
  }

  #takeTell(link: Link, { to, name, payload, from, hops, beside }: Arrival<Far>): void {
    link.messagesRead++
    if (to === undefined) return
    const cell = this.#cellOf(to)
    const isLost = this.lostWays.leadsTo(beside?.via, link.thread)
    const way = beside?.via ?? link.way
    if (!isLost && cell !== undefined && !this.#isEarly(cell, to, beside?.via)) {
      deliver(cell, new Envelope(cell, name, payload, from, undefined, way))
      return
    }
    const envelope = new Envelope(to, name, payload, from, undefined, way)
    const traveller: Traveller = { type: 'message', to, envelope, hops, via: beside?.via }
    if (isLost) this.#roads.dispatch.refuse(traveller, 'node-lost')
    else if (cell === undefined) this.#stray(link, traveller)
    else this.#wait(link, traveller)
  }

  #takeRouted(link: Link, arrival: Arrival<Far>): void {
    const traveller = this.#travellerOf(link, arrival)
    if (traveller === undefined) return
    if (traveller.type === 'message' || traveller.type === 'offer') link.messagesRead++
    const cell = this.#cellOf(traveller.to)
    if (this.lostWays.leadsTo(arrival.beside?.via, link.thread))
      this.#roads.dispatch.refuse(traveller, 'node-lost')
    else if (traveller.type === 'flush' && this.#roads.answers.isFor(link.thread, traveller.to))
      this.#roads.answers.here(traveller.to.path, traveller)
    else if (cell === undefined) this.#stray(link, traveller)
    else if (traveller.type === 'flush') this.#roads.answers.here(traveller.to.path, traveller)
    else if (traveller.type !== 'kill' && this.#isEarly(cell, traveller.to, traveller.via))
      this.#wait(link, traveller)
    else deliverHere(this.#host, cell, traveller)
  }

  #travellerOf(link: Link, arrival: Arrival<Far>): Traveller | undefined {
    const { kind, to, name, payload, from, id, timeoutMs, hops } = arrival
    if (to === undefined) return undefined
    const replyTo = arrival.beside?.replyTo ?? link.thread
    const dueMs = link.frameMs + timeoutMs
    const via = arrival.beside?.via
    const way = via ?? link.way
    switch (kind) {
      case record.ask: {
        const origin = this.#askers.originOf({
          thread: replyTo,
          id,
          dueMs,
          chain: arrival.beside?.chain ?? [],
        })
        return {
          type: 'message',
          to,
          envelope: new Envelope(to, name, payload, from, origin, way),
          hops,
          via,
        }
      }
      case record.offer: {
        const envelope = new Envelope(to, name, payload, from, undefined, way)
        return {
          type: 'offer',
          to,
          offer: this.#askers.offerOf({ to, envelope, dueMs, replyTo, id }),
          hops,
          via,
        }
      }
      case record.flush:
        return { type: 'flush', to, id, replyTo, from: link.thread }
      default:
        return { type: kind === record.stop ? 'stop' : 'kill', to, hops, via }
    }
  }

  /** The local cell, including a settling one that local senders must not reach directly yet. */
  #cellOf(to: Far): Cell | undefined {
    const known = to.road
    if (known instanceof Cell && isHere(known)) return known
    const cell = this.#host.cellAt(to.path)
    const here = cell !== undefined && isHere(cell) ? cell : undefined
    to.road = here
    return here
  }

  /**
   * Whether delivery would overtake earlier messages of the same sender that were forwarded from here and are
   * returning.
   */
  #isEarly(cell: Cell, to: Far, via: readonly number[] | undefined): boolean {
    if ((cell.flags & settling) === 0) return false
    const isBack = via?.includes(this.#thread) === true
    return isBack ? this.#roads.holdsBack(to, via.at(-1)) : this.#roads.isHeld(to)
  }

  /**
   * Queues an early message. Records a remote origin even if it was not forwarded, because this node may be removed
   * meanwhile.
   */
  #wait({ thread }: Link, traveller: Traveller): void {
    const isNamed = traveller.type === 'flush' || !isNode(thread)
    this.#roads.route(isNamed ? traveller : { ...traveller, via: this.#trailOf(thread, traveller.via) })
  }

  /** Appends this runtime to the forwarding trail. */
  #trailOf(from: number, via: readonly number[] = [from]): number[] {
    return [...via, this.#thread]
  }

  #stray(link: Link, traveller: Traveller): void {
    this.clearing.strayed(link.thread)
    const isFlush = traveller.type === 'flush'
    if (isFlush) this.#roads.strayed(link, traveller)
    else {
      const via = this.#trailOf(link.thread, traveller.via)
      this.#roads.strayed(link, { ...traveller, hops: traveller.hops + 1, via })
    }
  }
}

function isHere(cell: Cell): boolean {
  return (cell.flags & (absent & ~settling)) === 0
}

function faultOf(payload: unknown): Fault {
  return Fault.wrap(payload, 'call-failed', 'Cannot complete a request in another thread')
}
