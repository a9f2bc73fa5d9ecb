// Handles each record that a runtime receives on its links.
import { Cell } from '../../runtime/cell/cell.ts'
import { absent } from '../../runtime/cell/cell-flags.ts'
import { deliverLocally } from './local-delivery.ts'
import { Envelope } from '../../runtime/protocol/envelope.ts'
import { markedUntrusted } from '../../runtime/protocol/call-message.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { PayloadRelay } from './payload-relay.ts'
import { Route } from './route.ts'
import { deliver, rejectUndeliverable } from '../../runtime/messaging/router.ts'
import { isMessage } from '../link/link.ts'
import { isNode } from '../link/id-translation.ts'
import * as record from '../link/record.ts'
import { handleRpc } from '../rpc/link-rpc.ts'
import { decodeReceived, takeBack } from './record-decoder.ts'
import { stepName } from '../../runtime/protocol/transaction-messages.ts'
import { SentMessages } from '../link/sent-messages.ts'
import { refAt } from '../../runtime/messaging/ref.ts'
import type { RecordDecoderDeps } from './record-decoder.ts'
import type { RemoteAddress } from '../../runtime/contracts/remote-address.ts'
import type { InboundRecord, RelayHint } from '../link/lane-reader.ts'
import type { Message } from '../../runtime/protocol/call-message.ts'
import type { Link } from '../link/link.ts'
import type { IdTranslator } from '../link/id-translation.ts'
import type { LinkRpcHandler } from '../rpc/link-rpc.ts'

/** How signals appear to a filter. */
const signalMessages = new Map<number, Message>([
  [record.stop, { name: '$stop', payload: undefined }],
  [record.kill, { name: '$kill', payload: undefined }],
])

/** Whether a node, or this one (0), may be the source of a sender's message. Rejections are counted. */
export type SenderCheck = (node: number, sender: string, isPassedOn: boolean) => boolean

export interface InboundHandlerDeps extends RecordDecoderDeps {
  readonly rpc: LinkRpcHandler
  /** Set on the main thread. */
  readonly ids: IdTranslator | undefined
  readonly isSenderAuthorized: SenderCheck | undefined
}

/** Decides on messages from other nodes, which are negative numbers. */
export interface InboundFilter {
  isTrusted(node: number): boolean
  allows(node: number, path: string, message: Message): boolean
  /** Whether the receiver must be told that the message comes from an untrusted node. */
  isUntrusted(node: number, message: Message): boolean
  /** Whether `allows` needs the payload of a message with this name. Otherwise it may get a `PackedPayload`. */
  readsPayload(name: string): boolean
}

export class InboundHandler {
  filter: InboundFilter | undefined = undefined
  readonly isRelayed: RelayHint<RemoteAddress> = (kind, to, id) => this.#relay.expects(kind, to, id)
  readonly #deps: InboundHandlerDeps
  readonly #relay: PayloadRelay

  constructor(deps: InboundHandlerDeps) {
    this.#deps = deps
    this.#relay = new PayloadRelay(deps)
  }

  /** Call it before anything is sent on a new link. */
  opening(link: Link): void {
    if (!isNode(link.thread) || this.filter?.isTrusted(link.thread) !== false) return
    const { host, router } = this.#deps
    const drain = (path: string): void => {
      const route = router.routes.get(path)
      if (route?.link === link) router.drain(route)
    }
    link.sent = new SentMessages({
      refAt: (path) => refAt(host, path),
      fence: (paths) => host.clock.soon(() => paths.forEach(drain)),
    })
  }

  take(link: Link, received: InboundRecord<RemoteAddress>): void {
    const { router, replyRouter, rpc } = this.#deps
    const { kind, to, id, payload } = received
    if (kind === record.reply) this.#relay.settle(replyRouter.take(id, link.thread), payload)
    else if (kind === record.refusal) replyRouter.take(id, link.thread)?.refuse(faultOf(payload))
    else if (kind === record.call || kind === record.control) handleRpc(rpc, link, received)
    else if (kind === record.extend && typeof payload === 'number')
      void replyRouter.extendPending(payload, link.thread).then((leftMs) => link.reply(id, leftMs))
    else if (to === undefined) return
    else if (kind <= record.kill) {
      if (isMessage(kind)) link.messagesRead++
      if ((received.flags & record.returnedFlag) !== 0) this.#takeReturned(link, to, received)
      else this.#takeMessage(link, to, this.#marked(link, received))
    } else if (kind === record.fence) router.fence(link, to)
    else if (kind === record.fenceAck) {
      link.sent?.confirm(to.path)
      router.acknowledged(link, to.path)
    }
  }

  #marked(link: Link, received: InboundRecord<RemoteAddress>): InboundRecord<RemoteAddress> {
    if (!isMessage(received.kind) || !isNode(link.thread)) return received
    const isUntrusted = this.filter?.isUntrusted(link.thread, received) === true
    if (isUntrusted || this.filter?.readsPayload(received.name) === true)
      received.payload = this.#relay.unpacked(received.payload)
    if (!isUntrusted) return received
    // A transaction's step is recognized by its name as it arrives, so it cannot be wrapped.
    if (received.name !== stepName) return { ...received, ...markedUntrusted(received) }
    return { ...received, payload: { ...(Object(received.payload) as object), isExternal: true } }
  }

  #takeMessage(link: Link, to: RemoteAddress, received: InboundRecord<RemoteAddress>): void {
    const { host, router, ids } = this.#deps
    const { kind, name, from, flags, id, timeoutMs } = received
    const isPeer = isNode(link.thread)
    if (isPeer && !this.#isSenderValid(link.thread, received)) {
      // No reply, and no record of the claimed sender.
      const letter = new Envelope(to, name, this.#relay.unpacked(received.payload), undefined, undefined)
      if (isMessage(kind)) rejectUndeliverable(host, letter, 'sender-elsewhere')
      return
    }
    // A node that is not a member has lost all of its peers.
    const reason = isPeer && (ids?.member === 0 ? 'node-lost' : this.#denial(link, to, received))
    const chain = received.beside?.chain
    const localChain = chain !== undefined && isPeer ? ids?.chainIn(chain, link.thread) : chain
    if (!reason && this.#relay.trySend(link, to, received, localChain)) return
    const payload = this.#relay.unpacked(received.payload)
    const cell = link.rejected.size > 0 && link.rejected.has(to.path) ? undefined : this.#cellOf(to)
    if (!reason && cell !== undefined && kind === record.tell) {
      const isFromPeer = isPeer || (flags & record.fromPeerFlag) !== 0
      deliver(cell, new Envelope(cell, name, payload, from, undefined, isFromPeer))
      return
    }
    const routed = decodeReceived(this.#deps, link, {
      kind,
      flags,
      to,
      name,
      payload,
      from,
      id,
      timeoutMs,
      chain: localChain,
    })
    if (reason) router.dispatch.refuse(routed, reason)
    else if (cell !== undefined) deliverLocally(host, routed, cell)
    else router.receive(link, routed)
  }

  /** An untrusted node could invent a return, so one that this node did not send counts as that node's own message. */
  #takeReturned(link: Link, to: RemoteAddress, returned: InboundRecord<RemoteAddress>): void {
    returned.payload = this.#relay.unpacked(returned.payload)
    if (!isNode(link.thread)) return takeBack(this.#deps, link, { ...returned, to })
    const isOwn = link.sent?.take({ ...returned, to: to.path, from: returned.from?.path }) ?? true
    const received = isOwn ? returned : this.#marked(link, returned)
    const denial = isOwn ? undefined : this.#denial(link, to, received)
    const reason = this.#isSenderValid(0, received) ? denial : 'sender-elsewhere'
    takeBack(this.#deps, link, { ...received, to, flags: received.flags | record.fromPeerFlag }, reason)
  }

  #isSenderValid(node: number, { kind, from, flags }: InboundRecord<RemoteAddress>): boolean {
    const isPassedOn = kind === record.offer && (flags & record.fromPeerFlag) !== 0
    return from === undefined || this.#deps.isSenderAuthorized?.(node, from.path, isPassedOn) !== false
  }

  #denial(
    link: Link,
    to: RemoteAddress,
    received: InboundRecord<RemoteAddress>,
  ): 'message-denied' | undefined {
    const message = received.kind < record.stop ? received : (signalMessages.get(received.kind) ?? received)
    return this.filter?.allows(link.thread, to.path, message) === false ? 'message-denied' : undefined
  }

  /** The local cell, unless earlier messages for it may still be on a route. Cached on the address. */
  #cellOf(to: RemoteAddress): Cell | undefined {
    // A link keeps its addresses, which must not keep passivated entities in memory.
    const known: unknown = to.route instanceof WeakRef ? to.route.deref() : to.route
    if (known instanceof Cell && (known.flags & absent) === 0) return known
    if (known instanceof Route && known.state === 'open') return undefined
    const cell = this.#deps.host.cellAt(to.path)
    const present = cell !== undefined && (cell.flags & absent) === 0 ? cell : undefined
    to.route = present && new WeakRef(present)
    return present
  }
}

function faultOf(payload: unknown): Fault {
  return Fault.wrap(payload, 'call-failed', 'Cannot complete a request in another thread')
}
