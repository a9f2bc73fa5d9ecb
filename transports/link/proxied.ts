// Proxies requests that enter or leave this node: the main thread sends them under its own id and relays the reply.
import { farChainMax } from './far-origin.ts'
import { offerGraceMsMax } from './far-offer.ts'
import { isNode } from './border.ts'
import type { FarOrigin } from './far-origin.ts'
import type { Fault } from '../../runtime/fault.ts'
import type { Link } from './link.ts'
import type { ReplyTable, Waiting } from './reply-table.ts'
import type { FarOffer } from './traveller.ts'

/** The reply table entry for the original caller. */
export class Proxied implements Waiting {
  readonly origin: FarOrigin

  constructor(origin: FarOrigin) {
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
function isAskedAnew(from: number, to: number): boolean {
  return from !== to && (isNode(from) || isNode(to))
}

/** Registers a proxy for an ask and returns its id; undefined if none is needed, null if the table is full. */
export function proxyAsk(replies: ReplyTable, origin: FarOrigin, link: Link): number | null | undefined {
  if (!isAskedAnew(origin.ask.thread, link.thread)) return undefined
  return replies.isFull ? null : replies.open(new Proxied(origin), link.thread)
}

/** Like `proxyAsk`, for an offer. */
export function proxyOffer(
  replies: ReplyTable,
  { own, offer, nowMs }: { readonly own: number; readonly offer: FarOffer; nowMs(): number },
  link: Link,
): number | null | undefined {
  if (offer.replyTo === own || !isAskedAnew(offer.replyTo, link.thread)) return undefined
  if (replies.isFull) return null
  const waiting = {
    settle: (reply: unknown): void => offer.settle(reply),
    refuse: (fault: unknown): void => offer.refuse(fault as Fault),
    isOver: (): boolean => nowMs() > offer.dueMs + offerGraceMsMax,
  }
  return replies.open(waiting, link.thread)
}

/** Replaces this runtime's proxies in a call chain with the original asks, so that their callers can detect cycles. */
export function followed(chain: readonly number[], own: number, replies: ReplyTable): readonly number[] {
  const steps: number[] = []
  for (let at = 0; at + 1 < chain.length; at += 2) {
    const [runtime = 0, id = 0] = chain.slice(at, at + 2)
    const asked = runtime === own ? replies.peek(id) : undefined
    if (asked instanceof Proxied)
      steps.push(asked.origin.ask.thread, asked.origin.ask.id, ...asked.origin.ask.chain)
    else steps.push(runtime, id)
  }
  return steps.slice(0, farChainMax * 2)
}
