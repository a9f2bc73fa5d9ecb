// Proxies requests that enter or leave this node: the main thread sends them under its own id and relays the reply.
import { remoteChainMax } from './remote-origin.ts'
import { offerGraceMsMax } from './remote-offer.ts'
import type { Operation } from '../../runtime/cell/diagnostics/operations.ts'
import type { RemoteOrigin } from './remote-origin.ts'
import type { Fault } from '../../runtime/faults/fault.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { ReplyTable, PendingRequest } from './reply-table.ts'
import type { RemoteOffer } from '../routing/routed-message.ts'

/** The reply table entry for the original caller. */
export class ProxiedAsk implements PendingRequest {
  readonly origin: RemoteOrigin

  constructor(origin: RemoteOrigin) {
    this.origin = origin
  }

  get operation(): Operation | undefined {
    return this.origin.operation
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

/** Like `ProxiedAsk`, for an offer. */
export class ProxiedOffer implements PendingRequest {
  readonly offer: RemoteOffer
  readonly #clock: Clock

  constructor(offer: RemoteOffer, clock: Clock) {
    this.offer = offer
    this.#clock = clock
  }

  settle(reply: unknown): void {
    this.offer.settle(reply)
  }

  refuse(fault: unknown): void {
    this.offer.refuse(fault as Fault)
  }

  isOver(): boolean {
    return this.#clock.now() > this.offer.dueMs + offerGraceMsMax
  }
}

/** Replaces this runtime's proxies in a call chain with the original asks, so that their callers can detect cycles. */
export function expandChain(chain: readonly number[], own: number, replies: ReplyTable): readonly number[] {
  if (chain.length === 0) return chain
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
