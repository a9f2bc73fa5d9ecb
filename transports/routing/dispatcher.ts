// Writes routed messages to links as records, forwards or back, or fails them if they cannot be sent.
import { Ask } from '../../runtime/messaging/ask.ts'
import { timeoutMsMax } from '../../runtime/protocol/ask-timeout.ts'
import { chainOf, noChain, RemoteOrigin } from '../rpc/remote-origin.ts'
import { Encoder } from '../codec/encoder.ts'
import { isNode } from '../link/id-translation.ts'
import { offerLate } from '../rpc/remote-offer.ts'
import { deadLetterFault, rejectUndeliverable } from '../../runtime/messaging/router.ts'
import { expandChain, ProxiedAsk, ProxiedOffer } from '../rpc/request-proxy.ts'
import { carriedBytesMax } from './visitor.ts'
import * as record from '../link/record.ts'
import type { DeadReason } from '../../runtime/messaging/dead-letters.ts'
import type { Envelope } from '../../runtime/protocol/envelope.ts'
import type { Fault } from '../../runtime/faults/fault.ts'
import type { Body, Link, RequestFields } from '../link/link.ts'
import type { ReplyRouterDeps } from '../rpc/reply-router.ts'
import type { RoutedMessage } from './routed-message.ts'
import type { CarriedAsk } from './visitor.ts'

export const noRequest: RequestFields = { id: 0, timeoutMs: 0, chain: noChain }

export class Dispatcher {
  readonly #deps: ReplyRouterDeps
  readonly #encoder = new Encoder()

  constructor(deps: ReplyRouterDeps) {
    this.#deps = deps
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

  /** Sends towards the receiver. Each hop registers a request under an id of its own. */
  send(link: Link, routed: RoutedMessage): void {
    const flags = flagsOf(routed) | (routed.upstream?.tag ?? 0)
    if (routed.envelope === undefined) {
      if (routed.type === 'stop') link.order(record.stop, routed.to, flags)
      else link.kill(routed.to, flags)
      return
    }
    const body = this.#bodyOf(link, routed, routed.envelope)
    if (body === undefined) return
    const kind = kindOf(routed)
    const request = kind === record.tell ? noRequest : this.#register(link, routed)
    if (request === undefined) return
    // A spread would cost more than the rest of this method.
    const { id, timeoutMs, chain = noChain } = request
    link.message(kind, routed.envelope, body, { id, timeoutMs, chain, flags })
  }

  /** Registers an ask that travels inside a notification. Returns undefined, having done nothing, if it needs a route. */
  carry(link: Link, routed: RoutedMessage): CarriedAsk | undefined {
    if (routed.type !== 'message' || kindOf(routed) !== record.ask) return undefined
    const { name, payload, from, origin, isFromPeer } = routed.envelope
    if (origin?.wanted !== true || this.#deps.replies.isFull || link.isFull) return undefined
    const request = this.fitsCall(payload) ? this.#register(link, routed) : undefined
    if (request === undefined) return undefined
    const { id, timeoutMs, chain = noChain } = request
    return [name, payload, from?.path ?? null, isFromPeer, id, timeoutMs, chain]
  }

  /** Whether a value can be a small part of a call's input. It may lie four levels deep there, which count for its depth. */
  fitsCall(value: unknown): boolean {
    try {
      this.#encoder.admit([[[[value]]]], 'make a visit')
      return this.#encoder.admittedBytes + this.#encoder.attachedBytes <= carriedBytesMax
    } catch {
      return false
    }
  }

  /** Returns a message on the link that it came from. */
  sendBack(link: Link, routed: RoutedMessage): void {
    const flags = flagsOf(routed) | record.returnedFlag
    const { envelope } = routed
    if (link.isClosed) this.refuse(routed, isNode(link.thread) ? 'node-lost' : 'thread-lost')
    else if (envelope === undefined) link.order(kindOf(routed), routed.to, flags)
    else {
      const body = this.#bodyOf(link, routed, envelope)
      const { origin } = envelope
      const ask = origin instanceof RemoteOrigin ? origin.ask : undefined
      const request = routed.type === 'offer' ? routed.offer : ask
      const fields = request && { id: request.id, timeoutMs: this.#leftMs(request.dueMs) }
      if (body !== undefined) link.message(kindOf(routed), envelope, body, { flags, ...fields })
    }
  }

  /** Fails an undeliverable message or offer. */
  refuse(routed: RoutedMessage, reason: DeadReason, fault?: Fault): void {
    if (routed.type === 'message') rejectUndeliverable(this.#deps.host, routed.envelope, reason, fault)
    else if (routed.type === 'offer') routed.offer.refuse(fault ?? deadLetterFault(routed.envelope, reason))
  }

  /** Registers another runtime's ask, which is about to be sent on `link`. */
  proxy(link: Link, origin: RemoteOrigin): RequestFields {
    const { replies, thread } = this.#deps
    const id = replies.open(new ProxiedAsk(origin), link.thread)
    const chain = expandChain(origin.ask.chain, thread, replies)
    return { id, timeoutMs: this.#leftMs(origin.dueMs), chain }
  }

  /** Registers an ask or offer in the reply table. Returns undefined after failing it. */
  #register(link: Link, routed: RoutedMessage): RequestFields | undefined {
    const { host, replies, thread } = this.#deps
    const origin = routed.envelope?.origin
    if (routed.type === 'offer') {
      const { offer } = routed
      const timeoutMs = this.#leftMs(offer.dueMs)
      if (offer.dueMs <= host.clock.now()) offer.refuse(offerLate(routed.envelope))
      else if (offer.replyTo === thread) {
        replies.sentTo(offer.id, link.thread)
        return { id: offer.id, timeoutMs }
      } else if (replies.isFull) this.refuse(routed, 'wire-full')
      else return { id: replies.open(new ProxiedOffer(offer, host.clock), link.thread), timeoutMs }
    } else if (origin?.wanted !== true) this.refuse(routed, 'message-unwanted')
    else if (replies.isFull) this.refuse(routed, 'wire-full')
    else if (origin instanceof RemoteOrigin) return this.proxy(link, origin)
    else if (origin instanceof Ask) {
      replies.track(origin, link.thread)
      return { id: origin.id, timeoutMs: this.#leftMs(origin.dueMs), chain: chainOf(origin.cause) }
    }
    return undefined
  }

  /** Revalidates the payload, which may have been mutated while queued. Returns undefined after failing it. */
  #bodyOf(link: Link, routed: RoutedMessage, envelope: Envelope): Body | undefined {
    if (link.isOverloaded) {
      this.refuse(routed, 'wire-full')
      return undefined
    }
    try {
      const payload = this.#encoder.admit(envelope.payload, envelope)
      const { admittedBytes: bytes, attachedBytes: attached } = this.#encoder
      return { payload, bytes, attached }
    } catch (fault) {
      this.refuse(routed, 'payload-unencodable', fault as Fault)
      return undefined
    }
  }

  #leftMs(dueMs: number): number {
    // Use the cached time: reading the clock per ask would double the cost of sending.
    return Math.min(timeoutMsMax, Math.max(1, Math.ceil(dueMs - this.#deps.host.scheduler.recordMs)))
  }
}

function kindOf({ type, envelope }: RoutedMessage): number {
  if (type !== 'message') return { offer: record.offer, stop: record.stop, kill: record.kill }[type]
  const { origin } = envelope
  return origin instanceof Ask || origin instanceof RemoteOrigin ? record.ask : record.tell
}

function flagsOf({ tags = 0, envelope }: RoutedMessage): number {
  return envelope?.isFromPeer === true ? tags | record.fromPeerFlag : tags
}
