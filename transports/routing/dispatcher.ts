// Writes routed messages to links as records, or fails them if they cannot be sent.
import { Ask } from '../../runtime/messaging/ask.ts'
import { chainOf, RemoteOrigin } from '../rpc/remote-origin.ts'
import { Encoder } from '../codec/encoder.ts'
import { offerLate } from '../rpc/remote-offer.ts'
import { offersMax } from '../../runtime/messaging/offer.ts'
import { deadLetterFault, rejectUndeliverable } from '../../runtime/messaging/router.ts'
import { messageOf } from './routed-message.ts'
import { expandChain, proxyAsk, proxyOffer } from '../rpc/request-proxy.ts'
import * as record from '../link/record.ts'
import type { Host } from '../../runtime/cell.ts'
import type { DeadReason } from '../../runtime/messaging/dead-letters.ts'
import type { Envelope } from '../../runtime/messaging/envelope.ts'
import type { Fault } from '../../runtime/fault.ts'
import type { Link } from '../link/link.ts'
import type { ReplyTable } from '../rpc/reply-table.ts'
import type { RemoteOffer, Trail, RoutedMessage } from './routed-message.ts'

/** Maximum forwarding hops. Each move of the target while a message is in flight costs one. */
export const hopsMax = 16

/** A validated payload and its approximate size. */
interface Body {
  readonly payload: unknown
  readonly bytes: number
  /** Attachment size in bytes. */
  readonly attached: number
}

export class Dispatcher {
  readonly #host: Host
  readonly #thread: number
  readonly #replies: ReplyTable
  readonly #encoder = new Encoder()
  /** Offers waiting for capacity on a link. */
  readonly #blockedOffers = new Map<Link, RoutedMessage[]>()

  /** @param thread this runtime's id */
  constructor(host: Host, thread: number, replies: ReplyTable) {
    this.#host = host
    this.#thread = thread
    this.#replies = replies
  }

  /**
   * Sends a tell (the hot path).
   * @throws {Fault} `payload-unencodable` `payload-too-large` `transfer-invalid`
   */
  tell(link: Link, envelope: Envelope, transfer?: readonly ArrayBuffer[]): void {
    const payload = this.#encoder.admit(envelope.payload, envelope, transfer)
    const { admittedBytes, attachedBytes } = this.#encoder
    link.tell(envelope, payload, admittedBytes, attachedBytes)
  }

  /** Throws if the payload cannot be serialized. */
  check(envelope: Envelope): void {
    this.#encoder.admit(envelope.payload, envelope)
  }

  send(link: Link, routed: RoutedMessage): void {
    switch (routed.type) {
      case 'flush':
        link.flush(routed.to, routed.id, routed.replyTo)
        return
      case 'stop':
        if (routed.hops <= hopsMax) link.stop(routed.to, routed)
        return
      case 'kill':
        if (routed.hops <= hopsMax) link.kill(routed.to, routed.hops)
        return
      case 'message':
        if (routed.hops > hopsMax) this.refuse(routed, 'actor-unknown')
        else if (link.isFull) this.refuse(routed, 'wire-full')
        else this.#sendMessage(link, routed.envelope, routed)
        return
      case 'offer':
        if (routed.hops > hopsMax) this.refuse(routed, 'actor-unknown')
        else if (link.isFull) this.#wait(link, routed)
        else this.#sendOffer(link, routed)
    }
  }

  /** Fails an undeliverable message or offer. */
  refuse(routed: RoutedMessage, reason: DeadReason): void {
    if (routed.type === 'message') this.deadLetter(routed.envelope, reason)
    else if (routed.type === 'offer') routed.offer.refuse(deadLetterFault(messageOf(routed), reason))
  }

  deadLetter(envelope: Envelope, reason: DeadReason, fault?: Fault): void {
    rejectUndeliverable(this.#host, envelope, reason, fault)
  }

  /** Removes the offers blocked on a link that has drained or closed. */
  takeBlockedOffers(link: Link): RoutedMessage[] {
    const waiting = this.#blockedOffers.get(link) ?? []
    this.#blockedOffers.delete(link)
    return waiting
  }

  /** Offers wait on a full link, whereas tells are rejected. */
  #wait(link: Link, routed: RoutedMessage): void {
    const waiting = this.#blockedOffers.get(link) ?? []
    this.#blockedOffers.set(link, waiting)
    if (waiting.length < offersMax) waiting.push(routed)
    else this.refuse(routed, 'wire-full')
  }

  #sendMessage(link: Link, envelope: Envelope, trail: Trail): void {
    const { origin } = envelope
    const body = this.#bodyOf(envelope)
    if (body === undefined) return
    if (origin instanceof RemoteOrigin) this.#forwardAsk(link, envelope, { body, trail, origin })
    else if (origin instanceof Ask) this.#sendAsk(link, envelope, { body, trail, origin })
    else {
      const { hops, via } = trail
      link.message(record.tell, envelope, body, { hops, beside: via === undefined ? undefined : { via } })
    }
  }

  #forwardAsk(
    link: Link,
    envelope: Envelope,
    { body, trail, origin }: { readonly body: Body; readonly trail: Trail; readonly origin: RemoteOrigin },
  ): void {
    const { dueMs, thread } = origin.ask
    const { hops, via } = trail
    const proxy = proxyAsk(this.#replies, origin, link)
    if (proxy === null) {
      this.deadLetter(envelope, 'wire-full')
      return
    }
    const replyTo = proxy === undefined ? thread : this.#thread
    const chain =
      proxy === undefined ? origin.ask.chain : expandChain(origin.ask.chain, this.#thread, this.#replies)
    const beside = { replyTo, via, ...(chain.length === 0 ? {} : { chain }) }
    const id = proxy ?? origin.ask.id
    link.message(record.ask, envelope, body, { id, timeoutMs: this.#leftMs(dueMs), hops, beside })
  }

  #sendAsk(
    link: Link,
    envelope: Envelope,
    { body, trail, origin }: { readonly body: Body; readonly trail: Trail; readonly origin: Ask },
  ): void {
    if (!origin.wanted) {
      this.deadLetter(envelope, 'message-unwanted')
      return
    }
    const replies = this.#replies
    if (origin.table !== replies && replies.isFull) {
      this.deadLetter(envelope, 'wire-full')
      return
    }
    if (origin.table !== replies) {
      origin.id = replies.open(origin, link.thread)
      origin.table = replies
    } else replies.sentTo(origin.id, link.thread)
    const chain = chainOf(origin.cause)
    const { hops, via } = trail
    const isPlain = chain.length === 0 && via === undefined
    const beside = isPlain ? undefined : { replyTo: this.#thread, chain, via }
    link.message(record.ask, envelope, body, {
      id: origin.id,
      timeoutMs: this.#leftMs(origin.dueMs),
      hops,
      beside,
    })
  }

  #sendOffer(link: Link, { offer, hops, via }: RoutedMessage & { type: 'offer' }): void {
    const { envelope, id, dueMs, replyTo } = offer
    if (dueMs <= this.#host.clock.now()) {
      offer.refuse(offerLate(offer))
      return
    }
    const body = this.#bodyOf(envelope, (fault) => offer.refuse(fault))
    if (body === undefined) return
    if (replyTo === this.#thread) this.#replies.sentTo(id, link.thread)
    const proxy = proxyOffer(this.#replies, this.#proxyContext(offer), link)
    if (proxy === null) {
      offer.refuse(deadLetterFault(envelope, 'wire-full'))
      return
    }
    link.message(record.offer, envelope, body, {
      id: proxy ?? id,
      timeoutMs: this.#leftMs(dueMs),
      hops,
      beside: { replyTo: proxy === undefined ? replyTo : this.#thread, via },
    })
  }

  #proxyContext(offer: RemoteOffer): Parameters<typeof proxyOffer>[1] {
    return { own: this.#thread, offer, nowMs: () => this.#host.clock.now() }
  }

  /** Revalidates the payload, which may have been mutated while queued. */
  #bodyOf(
    envelope: Envelope,
    refuse: (fault: Fault) => void = (fault) => this.deadLetter(envelope, 'payload-unencodable', fault),
  ): Body | undefined {
    try {
      const payload = this.#encoder.admit(envelope.payload, envelope)
      const { admittedBytes: bytes, attachedBytes: attached } = this.#encoder
      return { payload, bytes, attached }
    } catch (fault) {
      refuse(fault as Fault)
      return undefined
    }
  }

  #leftMs(dueMs: number): number {
    // Use the cached time: reading the clock per ask would double the cost of sending.
    return Math.max(1, Math.ceil(dueMs - this.#host.scheduler.recordMs))
  }
}
