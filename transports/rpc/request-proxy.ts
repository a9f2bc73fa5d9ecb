// Proxies requests that enter or leave this node: the main thread sends them under its own id and relays the reply.
import { remoteChainMax } from './remote-origin.ts'
import { offerGraceMsMax } from './remote-offer.ts'
import { isNode } from '../link/id-translation.ts'
import type { RemoteOrigin } from './remote-origin.ts'
import type { Fault } from '../../runtime/fault.ts'
import type { Link } from '../link/link.ts'
import type { ReplyTable, PendingRequest } from './reply-table.ts'
import type { RemoteOffer } from '../routing/routed-message.ts'

/** The reply table entry for the original caller. */
export class ProxiedAsk implements PendingRequest {
  readonly origin: RemoteOrigin

  constructor(origin: RemoteOrigin) {
    this.origin = origin
  }

  settle(reply: unknown): void {
    this.origin.settle(reply)
  }

  refuse(fault: unknown): void {
    // The link's reader always passes a Fault.
    this.origin.refuse(fault as Fault)
  }

  isOver(): boolean {
    return !this.origin.wanted
  }
}

/** A node may reply only to requests sent to it, so forwarding to or from a node needs a proxy. */
function needsProxy(from: number, to: number): boolean {
  return from !== to && (isNode(from) || isNode(to))
}

/** Registers a proxy for an ask and returns its id; undefined if none is needed, null if the table is full. */
export function proxyAsk(replies: ReplyTable, origin: RemoteOrigin, link: Link): number | null | undefined {
  if (!needsProxy(origin.ask.thread, link.thread)) return undefined
  return replies.isFull ? null : replies.open(new ProxiedAsk(origin), link.thread)
}

/** Like `proxyAsk`, for an offer. */
export function proxyOffer(
  replies: ReplyTable,
  { own, offer, nowMs }: { readonly own: number; readonly offer: RemoteOffer; nowMs(): number },
  link: Link,
): number | null | undefined {
  if (offer.replyTo === own || !needsProxy(offer.replyTo, link.thread)) return undefined
  if (replies.isFull) return null
  const waiting = {
    settle: (reply: unknown): void => offer.settle(reply),
    refuse: (fault: unknown): void => offer.refuse(fault as Fault),
    isOver: (): boolean => nowMs() > offer.dueMs + offerGraceMsMax,
  }
  return replies.open(waiting, link.thread)
}

/** Replaces this runtime's proxies in a call chain with the original asks, so that their callers can detect cycles. */
export function expandChain(chain: readonly number[], own: number, replies: ReplyTable): readonly number[] {
  const steps: number[] = []
  for (let at = 0; at + 1 < chain.length; at += 2) {
    const [runtime = 0, id = 0] = chain.slice(at, at + 2)
    const asked = runtime === own ? replies.peek(id) : undefined
    if (asked instanceof ProxiedAsk)
      steps.push(asked.origin.ask.thread, asked.origin.ask.id, ...asked.origin.ask.chain)
    else steps.push(runtime, id)
  }
  return steps.slice(0, remoteChainMax * 2)
}
