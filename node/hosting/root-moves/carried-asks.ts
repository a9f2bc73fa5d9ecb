// Transfers the asks in a mailbox to another thread or node, so that it can reply to them.
import { RemoteOrigin } from '../../../transports/rpc/remote-origin.ts'
import { expandChain, ProxiedAsk } from '../../../transports/rpc/request-proxy.ts'
import { isNode } from '../../../transports/link/id-translation.ts'
import type { Ask } from '../../../runtime/messaging/ask.ts'
import type { Origin } from '../../../runtime/protocol/envelope.ts'
import type { Endpoint } from '../threads/endpoint.ts'

/** The wire form of an ask's reply address. */
export interface CarriedAsk {
  readonly replyTo: number
  readonly id: number
  readonly remainingMs: number
  readonly chain: readonly number[]
}

export class CarriedAsks {
  /** The wire forms of the asks whose replies pass through this runtime. */
  readonly proxied: Map<Origin, CarriedAsk> = new Map()
  readonly #endpoint: Endpoint
  readonly #target: number
  /** Ids of local asks, and of proxies opened for other runtimes. */
  readonly #own: number[] = []
  readonly #proxied: number[] = []

  /** @param target a thread, or a node as a negative number */
  constructor(endpoint: Endpoint, target: number) {
    this.#endpoint = endpoint
    this.#target = target
  }

  /** Registers the reply and returns the wire form. */
  take(origin: Origin): CarriedAsk {
    const { replies, thread, runtime, ids } = this.#endpoint
    const target = this.#target
    // A node may reply only to requests sent to it. Any thread may reply, so the ask outlives the target thread.
    const responder = isNode(target) ? target : thread
    const carried = (replyTo: number, id: number, chain: readonly number[]): CarriedAsk => ({
      replyTo: ids?.out(replyTo, target) ?? replyTo,
      id,
      remainingMs: (origin.dueMs ?? 0) - runtime.host.clock.now(),
      chain: ids?.chainOut(chain, target) ?? chain,
    })
    if (!(origin instanceof RemoteOrigin)) {
      // Timers are captured separately, so this is a local ask.
      const ask = origin as Ask
      replies.track(ask, responder)
      this.#own.push(ask.id)
      return carried(thread, ask.id, [])
    }
    const { thread: caller, id, chain } = origin.ask
    if (caller === target || !(isNode(caller) || isNode(target))) return carried(caller, id, chain)
    const proxy = replies.open(new ProxiedAsk(origin), responder)
    this.#proxied.push(proxy)
    const viaProxy = carried(thread, proxy, isNode(target) ? expandChain(chain, thread, replies) : [])
    this.proxied.set(origin, viaProxy)
    return viaProxy
  }

  /** Undoes the registrations after an aborted move. */
  rollBack(): void {
    const { replies, thread } = this.#endpoint
    for (const id of this.#own) replies.sentTo(id, thread)
    for (const id of this.#proxied) replies.delete(id)
  }
}

/** The reply target of a carried ask. @param source a node, or any thread of this one */
export function originOfCarried(endpoint: Endpoint, source: number, carried: CarriedAsk): Origin {
  const { ids, runtime, replyRouter } = endpoint
  const { id, replyTo, chain, remainingMs } = carried
  const dueMs = runtime.host.clock.now() + remainingMs
  if (!isNode(source) || ids === undefined) return replyRouter.originOf({ thread: replyTo, id, dueMs, chain })
  return replyRouter.originOf({
    thread: ids.in(replyTo) ?? source,
    id,
    dueMs,
    chain: ids.chainIn(chain, source),
  })
}
