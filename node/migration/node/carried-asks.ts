// Transfers the asks queued in a moving root's mailbox, so that the target node can reply to them.
import { RemoteOrigin } from '../../../transports/rpc/remote-origin.ts'
import { expandChain, ProxiedAsk } from '../../../transports/rpc/request-proxy.ts'
import type { Ask } from '../../../runtime/messaging/ask.ts'
import type { IdTranslator } from '../../../transports/link/id-translation.ts'
import type { Origin } from '../../../runtime/messaging/envelope.ts'
import type { Endpoint } from '../../threads/endpoint.ts'

/** The wire form of an ask. Each side translates its ids. */
export interface CarriedAsk {
  readonly replyTo: number
  readonly id: number
  readonly remainingMs: number
  readonly chain: readonly number[]
}

export class CarriedAsks {
  readonly #endpoint: Endpoint
  readonly #border: IdTranslator
  /** The target node, as a negative number. */
  readonly #node: number
  /** Ids of local asks, and of proxy asks opened for other runtimes. */
  readonly #own: number[] = []
  readonly #proxied: number[] = []

  constructor(endpoint: Endpoint, border: IdTranslator, node: number) {
    this.#endpoint = endpoint
    this.#border = border
    this.#node = node
  }

  /** Registers the target as the expected responder and returns the wire form. */
  take(origin: Origin): CarriedAsk {
    const { replies, thread, runtime } = this.#endpoint
    const nowMs = runtime.host.clock.now()
    if (!(origin instanceof RemoteOrigin)) {
      // Timers are handled separately, so a non-remote origin is a local ask.
      const ask = origin as Ask
      if (ask.table === replies) replies.sentTo(ask.id, this.#node)
      else {
        ask.id = replies.open(ask, this.#node)
        ask.table = replies
      }
      this.#own.push(ask.id)
      return this.#toWire({ replyTo: thread, id: ask.id, remainingMs: ask.dueMs - nowMs, chain: [] })
    }
    const { ask } = origin
    const remainingMs = ask.dueMs - nowMs
    if (ask.thread === this.#node)
      return this.#toWire({ replyTo: ask.thread, id: ask.id, remainingMs, chain: ask.chain })
    // A node may reply only to asks sent to it, so this node proxies the ask.
    const id = replies.open(new ProxiedAsk(origin), this.#node)
    this.#proxied.push(id)
    return this.#toWire({ replyTo: thread, id, remainingMs, chain: expandChain(ask.chain, thread, replies) })
  }

  /** Rolls back after an aborted move. */
  rollBack(): void {
    const { replies, thread } = this.#endpoint
    for (const id of this.#own) replies.sentTo(id, thread)
    for (const id of this.#proxied) replies.delete(id)
  }

  #toWire(ask: CarriedAsk): CarriedAsk {
    const { replyTo = 0, chain = [] } = this.#border.extensionOut(ask, this.#node)
    return { ...ask, replyTo, chain }
  }
}
