// Handles each record that a runtime receives on its links.
import { Cell } from '../../runtime/cell.ts'
import { absent, settling } from '../../runtime/cell-flags.ts'
import { Clearing } from './clearing.ts'
import { deliverLocally } from './local-delivery.ts'
import { Envelope } from '../../runtime/messaging/envelope.ts'
import { Fault } from '../../runtime/fault.ts'
import { deliver, rejectUndeliverable } from '../../runtime/messaging/router.ts'
import { isNode } from '../link/id-translation.ts'
import { LostWays } from './lost-ways.ts'
import * as record from '../link/record.ts'
import { ControlHandler } from './control-handler.ts'
import type { ReplyRouterDeps, ReplyRouter } from '../rpc/reply-router.ts'
import type { Host } from '../../runtime/cell.ts'
import type { RemoteAddress } from '../../runtime/contracts/remote-address.ts'
import type { InboundRecord } from '../link/lane-reader.ts'
import type { Message } from '../../runtime/messaging/call-message.ts'
import type { Link } from '../link/link.ts'
import type { IdTranslator } from '../link/id-translation.ts'
import type { HeaderExtension } from '../link/record.ts'
import type { LinkRpcHandler } from './control-handler.ts'
import type { ReplyTable } from '../rpc/reply-table.ts'
import type { RoutedMessage } from './routed-message.ts'
import type { RemoteRouter } from './remote-router.ts'

/** Never assigned to a request, so a reply with this id counts as late. */
const noRequestId = 0
/** How signals appear to a filter. */
const signalMessages = new Map<number, Message>([
  [record.stop, { name: '$stop', payload: undefined }],
  [record.kill, { name: '$kill', payload: undefined }],
])

export interface InboundHandlerDeps extends ReplyRouterDeps {
  readonly replyRouter: ReplyRouter
  /** Set on the main thread of a cluster node. */
  readonly border?: IdTranslator | undefined
  /** Whether `node` may send on behalf of `sender`, directly or through a forwarding node. Rejections are counted. */
  isSenderAuthorized?(node: number, sender: string, sentOnBy: number, to: string): boolean
}

/** Decides on messages from other nodes, which are negative numbers. This node is 0. */
export interface InboundFilter {
  allows(origin: number, forwarder: number, path: string, message: Message): boolean
}

export class InboundHandler {
  filter: InboundFilter | undefined = undefined
  readonly clearing: Clearing
  readonly lostWays: LostWays
  readonly #host: Host
  readonly #thread: number
  readonly #router: RemoteRouter
  readonly #replies: ReplyTable
  readonly #replyRouter: ReplyRouter
  readonly #control: ControlHandler
  readonly #ids: IdTranslator | undefined
  readonly #isSenderAuthorized: InboundHandlerDeps['isSenderAuthorized']

  constructor(deps: InboundHandlerDeps, router: RemoteRouter, handler: LinkRpcHandler) {
    this.#host = deps.host
    this.#thread = deps.thread
    this.#replies = deps.replies
    this.#router = router
    this.lostWays = new LostWays(router, deps.border)
    this.clearing = new Clearing(router, deps.replies)
    this.#replyRouter = deps.replyRouter
    this.#control = new ControlHandler(deps.host, { roads: router, clearing: this.clearing, desk: handler })
    this.#ids = deps.border
    this.#isSenderAuthorized = deps.isSenderAuthorized?.bind(deps)
  }

  take(link: Link, received: InboundRecord<RemoteAddress>): void {
    if (isNode(link.thread) && !this.#translateAndAuthorize(link.thread, received)) {
      this.#deadLetter(received)
      return
    }
    const { kind, id, payload } = received
    if (isNode(link.thread) && this.#isDenied(link.thread, received)) this.#deny(link, received)
    else if (kind === record.tell) this.#takeTell(link, received)
    else if (kind < record.reply || kind === record.flush) this.#takeRouted(link, received)
    else if (kind === record.reply) this.#replyRouter.take(id, link.thread)?.settle(payload)
    else if (kind === record.refusal) this.#replyRouter.take(id, link.thread)?.refuse(faultOf(payload))
    else this.#control.take(link, received)
  }

  #isDenied(node: number, received: InboundRecord<RemoteAddress>): boolean {
    const { kind, to, beside } = received
    if (this.filter === undefined || to === undefined || kind >= record.reply) return false
    return !this.filter.allows(beside?.via?.[0] ?? node, node, to.path, signalMessages.get(kind) ?? received)
  }

  #deny(link: Link, received: InboundRecord<RemoteAddress>): void {
    const { kind, to, name, payload, from } = received
    if (to === undefined || signalMessages.has(kind)) return
    const { dispatch } = this.#router
    const request = kind === record.tell ? undefined : this.#toRoutedMessage(link, received)
    link.messagesRead++
    if (request === undefined)
      dispatch.deadLetter(new Envelope(to, name, payload, from, undefined), 'message-denied')
    else dispatch.refuse(request, 'message-denied')
  }

  /**
   * Makes a dead letter with no sender and no reply. Correct nodes can cause this too, if the sender moved while
   * the message was in flight.
   */
  #deadLetter({ kind, to, name, payload }: InboundRecord<RemoteAddress>): void {
    const isMessage = kind === record.tell || kind === record.ask || kind === record.offer
    if (to === undefined || !isMessage) return
    rejectUndeliverable(this.#host, new Envelope(to, name, payload, undefined, undefined), 'sender-elsewhere')
  }

  /** Translates another node's runtime ids and returns whether the record is authorized. */
  #translateAndAuthorize(node: number, received: InboundRecord<RemoteAddress>): boolean {
    const { kind, from, to, beside } = received
    if (beside !== undefined) received.beside = this.#ids?.extensionIn(beside, node)
    const isRequest = kind === record.ask || kind === record.offer
    if (isRequest && received.beside?.replyTo !== undefined)
      this.#validateReplyTo(node, received, received.beside)
    const isHome = kind === record.moved || (kind === record.flushed && received.payload !== null)
    if (isHome) received.payload = this.#ids?.homeIn(received.payload) ?? null
    if (kind === record.moved && received.payload === null) return false
    if (from === undefined) return true
    return (
      this.#isSenderAuthorized?.(received.beside?.via?.[0] ?? node, from.path, node, to?.path ?? '') !== false
    )
  }

  /**
   * A node proxies any request it forwards, so the request is either the sender's own or one of ours coming back.
   * If ours is no longer pending, its id is cleared, because it could match an unrelated request on the sender.
   */
  #validateReplyTo(node: number, received: InboundRecord<RemoteAddress>, beside: HeaderExtension): void {
    const isOwn = beside.replyTo === this.#thread
    if (isOwn && this.#replies.peek(received.id, node) !== undefined) return
    if (isOwn) received.id = noRequestId
    received.beside = { ...beside, replyTo: node }
  }

  #takeTell(link: Link, { to, name, payload, from, hops, beside }: InboundRecord<RemoteAddress>): void {
    link.messagesRead++
    if (to === undefined) return
    const cell = this.#cellOf(to)
    const isLost = this.lostWays.leadsTo(beside?.via, link.thread)
    const trail = beside?.via ?? link.directVia
    if (!isLost && cell !== undefined && !this.#isEarly(cell, to, beside?.via)) {
      deliver(cell, new Envelope(cell, name, payload, from, undefined, trail))
      return
    }
    const envelope = new Envelope(to, name, payload, from, undefined, trail)
    const routed: RoutedMessage = { type: 'message', to, envelope, hops, via: beside?.via }
    if (isLost) this.#router.dispatch.refuse(routed, 'node-lost')
    else if (cell === undefined) this.#forward(link, routed)
    else this.#enqueue(link, routed)
  }

  #takeRouted(link: Link, received: InboundRecord<RemoteAddress>): void {
    const routed = this.#toRoutedMessage(link, received)
    if (routed === undefined) return
    if (routed.type === 'message' || routed.type === 'offer') link.messagesRead++
    const cell = this.#cellOf(routed.to)
    if (this.lostWays.leadsTo(received.beside?.via, link.thread))
      this.#router.dispatch.refuse(routed, 'node-lost')
    else if (routed.type === 'flush' && this.#router.answers.isFor(link.thread, routed.to))
      this.#router.answers.here(routed.to.path, routed)
    else if (cell === undefined) this.#forward(link, routed)
    else if (routed.type === 'flush') this.#router.answers.here(routed.to.path, routed)
    else if (routed.type !== 'kill' && this.#isEarly(cell, routed.to, routed.via)) this.#enqueue(link, routed)
    else deliverLocally(this.#host, cell, routed)
  }

  #toRoutedMessage(link: Link, received: InboundRecord<RemoteAddress>): RoutedMessage | undefined {
    const { kind, to, name, payload, from, id, timeoutMs, hops } = received
    if (to === undefined) return undefined
    const replyTo = received.beside?.replyTo ?? link.thread
    const dueMs = link.frameMs + timeoutMs
    const via = received.beside?.via
    const trail = via ?? link.directVia
    switch (kind) {
      case record.ask: {
        const origin = this.#replyRouter.originOf({
          thread: replyTo,
          id,
          dueMs,
          chain: received.beside?.chain ?? [],
        })
        return {
          type: 'message',
          to,
          envelope: new Envelope(to, name, payload, from, origin, trail),
          hops,
          via,
        }
      }
      case record.offer: {
        const envelope = new Envelope(to, name, payload, from, undefined, trail)
        return {
          type: 'offer',
          to,
          offer: this.#replyRouter.offerOf({ to, envelope, dueMs, replyTo, id }),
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
  #cellOf(to: RemoteAddress): Cell | undefined {
    const known = to.route
    if (known instanceof Cell && isHere(known)) return known
    const cell = this.#host.cellAt(to.path)
    const here = cell !== undefined && isHere(cell) ? cell : undefined
    to.route = here
    return here
  }

  /**
   * Whether delivery would overtake earlier messages of the same sender that were forwarded from here and are
   * returning.
   */
  #isEarly(cell: Cell, to: RemoteAddress, via: readonly number[] | undefined): boolean {
    if ((cell.flags & settling) === 0) return false
    const isBack = via?.includes(this.#thread) === true
    return isBack ? this.#router.holdsBack(to, via.at(-1)) : this.#router.isHeld(to)
  }

  /**
   * Queues an early message. Records a remote origin even if it was not forwarded, because this node may be removed
   * meanwhile.
   */
  #enqueue({ thread }: Link, routed: RoutedMessage): void {
    const isNamed = routed.type === 'flush' || !isNode(thread)
    this.#router.route(isNamed ? routed : { ...routed, via: this.#trailOf(thread, routed.via) })
  }

  /** Appends this runtime to the forwarding trail. */
  #trailOf(from: number, via: readonly number[] = [from]): number[] {
    return [...via, this.#thread]
  }

  #forward(link: Link, routed: RoutedMessage): void {
    this.clearing.strayed(link.thread)
    const isFlush = routed.type === 'flush'
    if (isFlush) this.#router.forward(link, routed)
    else {
      const via = this.#trailOf(link.thread, routed.via)
      this.#router.forward(link, { ...routed, hops: routed.hops + 1, via })
    }
  }
}

function isHere(cell: Cell): boolean {
  return (cell.flags & (absent & ~settling)) === 0
}

function faultOf(payload: unknown): Fault {
  return Fault.wrap(payload, 'call-failed', 'Cannot complete a request in another thread')
}
