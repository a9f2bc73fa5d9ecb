// Converts message records into routed messages: received ones, and this runtime's own that were returned or unsent.
import { Ask } from '../../runtime/messaging/ask.ts'
import { Envelope } from '../../runtime/protocol/envelope.ts'
import { ProxiedAsk, ProxiedOffer } from '../rpc/request-proxy.ts'
import { RemoteAddress } from '../../runtime/contracts/remote-address.ts'
import { noChain, RemoteOrigin } from '../rpc/remote-origin.ts'
import { Unpacker } from '../codec/unpacker.ts'
import { isNode } from '../link/id-translation.ts'
import { refAt } from '../../runtime/messaging/ref.ts'
import { rejectUndeliverable } from '../../runtime/messaging/router.ts'
import * as record from '../link/record.ts'
import type { DeadReason } from '../../runtime/messaging/dead-letters.ts'
import type { Fault } from '../../runtime/faults/fault.ts'
import type { Link } from '../link/link.ts'
import type { Origin } from '../../runtime/protocol/envelope.ts'
import type { RemoteRouter } from './remote-router.ts'
import type { ReplyRouter, ReplyRouterDeps } from '../rpc/reply-router.ts'
import { tagsOf } from './routed-message.ts'
import type { Provenance, RemoteOffer, RoutedMessage } from './routed-message.ts'
import type { UnsentRecord } from '../link/lane-writer.ts'

export interface RecordDecoderDeps extends ReplyRouterDeps {
  readonly router: RemoteRouter
  readonly replyRouter: ReplyRouter
}

/** A tell, ask, offer, stop or kill. */
export interface MessageRecord extends Omit<UnsentRecord, 'to' | 'from'> {
  readonly to: RemoteAddress
  readonly from: RemoteAddress | undefined
  readonly chain?: readonly number[] | undefined
}

/** Decodes a message whose reply and return go to `link`. */
export function decodeReceived(
  { replyRouter }: RecordDecoderDeps,
  link: Link,
  received: MessageRecord,
): RoutedMessage {
  const { kind, id, flags, chain = noChain } = received
  const { thread } = link
  const dueMs = kind === record.ask || kind === record.offer ? link.frameMs + received.timeoutMs : 0
  return toRouted(received, isNode(thread), {
    upstream: link,
    tags: tagsOf(link, flags),
    origin:
      kind === record.ask
        ? replyRouter.received({ thread, id, dueMs, chain }, received.to, received)
        : undefined,
    offer: kind === record.offer ? replyRouter.offerOf({ dueMs, replyTo: thread, id }) : undefined,
  })
}

/**
 * Puts a message that this runtime sent on `link` back on its route.
 * @param reason fails the message instead; the route still drains
 */
export function takeBack(
  deps: RecordDecoderDeps,
  link: Link,
  sent: MessageRecord,
  reason?: DeadReason,
): void {
  const { router } = deps
  // The main thread added the tag of the link that the message came from, which is of the other kind.
  const isPeer = isNode(link.thread)
  const tag = sent.flags & (isPeer ? record.workerTagMask : record.nodeTagMask)
  const upstream = router.links.withTag(tag)
  const tags = isPeer ? 0 : sent.flags & record.workerTagMask
  const routed = toRouted(sent, false, { upstream, tags, ...reclaimRequest(deps, link, sent) })
  const isOrphan = tag !== 0 && upstream === undefined
  const failure = isOrphan ? (isPeer ? 'thread-lost' : 'node-lost') : reason
  if (failure === undefined) return router.takeBack(link, routed)
  router.dispatch.refuse(routed, failure)
  const route = router.routes.get(sent.to.path)
  if (route?.link === link && !link.isClosed) router.drain(route)
}

/** Reroutes the messages that a closed link had not written. Unwritten returns have lost their origin. */
export function takeBackUnsent(deps: RecordDecoderDeps, link: Link): void {
  const unpacker = new Unpacker({ refAt: (path) => refAt(deps.host, path) })
  for (const unsent of link.takeUnsent()) {
    const sent = { ...unsent, ...addressesOf(unsent), payload: unpacker.unpack(unsent.payload) }
    if ((unsent.flags & record.returnedFlag) === 0) takeBack(deps, link, sent)
    else deps.router.dispatch.sendBack(link, decodeReceived(deps, link, sent))
  }
}

/** Fails a message whose payload was mutated into an unencodable value after sending. */
export function failUnencodable(
  { host, replies }: ReplyRouterDeps,
  unsent: UnsentRecord,
  fault: Fault,
): void {
  const { to, from } = addressesOf(unsent)
  const isOwnRequest = unsent.kind !== record.tell && (unsent.flags & record.returnedFlag) === 0
  const waiting = isOwnRequest ? replies.take(unsent.id) : undefined
  rejectUndeliverable(
    host,
    new Envelope(to, unsent.name, undefined, from, undefined),
    'payload-unencodable',
    fault,
  )
  waiting?.refuse(fault)
}

function addressesOf({ to, from }: UnsentRecord): Pick<MessageRecord, 'to' | 'from'> {
  return { to: new RemoteAddress(to), from: from === '' ? undefined : new RemoteAddress(from) }
}

interface Requester {
  readonly origin?: Origin | undefined
  readonly offer?: RemoteOffer | undefined
}

/** Undoes the registration of a request that will get no reply on `link`. */
function reclaimRequest(
  deps: RecordDecoderDeps,
  link: Link,
  { kind, id, timeoutMs }: MessageRecord,
): Requester {
  const { replies, replyRouter, thread } = deps
  if (kind !== record.ask && kind !== record.offer) return {}
  const pending = replies.peek(id, link.thread)
  const isSentHere = pending !== undefined && replies.isSentTo(id, link.thread)
  if (isSentHere && pending instanceof (kind === record.ask ? ProxiedAsk : ProxiedOffer)) {
    replies.delete(id)
    return pending instanceof ProxiedAsk ? { origin: pending.origin } : { offer: pending.offer }
  }
  const isPending = isSentHere && pending instanceof Ask === (kind === record.ask)
  if (isPending) replies.sentTo(id, thread)
  if (isPending && pending instanceof Ask) return { origin: pending }
  // A request that has ended continues as an expired one, under an id that is never assigned.
  const request = isPending ? { id, dueMs: replyRouter.nowMs() + timeoutMs } : { id: 0, dueMs: -Infinity }
  if (kind === record.offer) return { offer: replyRouter.offerOf({ ...request, replyTo: thread }) }
  return { origin: new RemoteOrigin({ ...request, thread, chain: [] }, replyRouter) }
}

function toRouted(
  { kind, to, name, payload, from, flags }: MessageRecord,
  isFromPeer: boolean,
  { upstream, tags = 0, origin, offer }: Provenance & Requester,
): RoutedMessage {
  if (kind >= record.stop) return { type: kind === record.stop ? 'stop' : 'kill', to, upstream, tags }
  const isExternal = isFromPeer || (flags & record.fromPeerFlag) !== 0
  const envelope = new Envelope(to, name, payload, from, origin, isExternal)
  if (offer === undefined) return { type: 'message', to, envelope, upstream, tags }
  return { type: 'offer', to, envelope, offer, upstream, tags }
}
