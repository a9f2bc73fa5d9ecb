// Transfers the asks queued in a moving root's mailbox, so that the target node can reply to them.
import { FarOrigin } from '../../../transports/link/far-origin.ts'
import { followed, Proxied } from '../../../transports/link/proxied.ts'
import type { Ask } from '../../../runtime/ask.ts'
import type { Border } from '../../../transports/link/border.ts'
import type { Origin } from '../../../runtime/envelope.ts'
import type { Station } from '../../threads/station.ts'

/** The wire form of an ask. Each side translates its ids. */
export interface CarriedAsk {
  readonly replyTo: number
  readonly id: number
  readonly remainingMs: number
  readonly chain: readonly number[]
}

export class CarriedAsks {
  readonly #station: Station
  readonly #border: Border
  /** The target node, as a negative number. */
  readonly #node: number
  /** Ids of local asks, and of proxy asks opened for other runtimes. */
  readonly #own: number[] = []
  readonly #proxied: number[] = []

  constructor(station: Station, border: Border, node: number) {
    this.#station = station
    this.#border = border
    this.#node = node
  }

  /** Registers the target as the expected responder and returns the wire form. */
  take(origin: Origin): CarriedAsk {
    const { replies, thread, runtime } = this.#station
    const nowMs = runtime.host.clock.now()
    if (!(origin instanceof FarOrigin)) {
      // Timers are handled separately, so a non-remote origin is a local ask.
      const ask = origin as Ask
      if (ask.table === replies) replies.sentTo(ask.id, this.#node)
      else {
        ask.id = replies.open(ask, this.#node)
        ask.table = replies
      }
      this.#own.push(ask.id)
      return this.#across({ replyTo: thread, id: ask.id, remainingMs: ask.dueMs - nowMs, chain: [] })
    }
    const { ask } = origin
    const remainingMs = ask.dueMs - nowMs
    if (ask.thread === this.#node)
      return this.#across({ replyTo: ask.thread, id: ask.id, remainingMs, chain: ask.chain })
    // A node may reply only to asks sent to it, so this node proxies the ask.
    const id = replies.open(new Proxied(origin), this.#node)
    this.#proxied.push(id)
    return this.#across({ replyTo: thread, id, remainingMs, chain: followed(ask.chain, thread, replies) })
  }

  /** Rolls back after an aborted move. */
  stay(): void {
    const { replies, thread } = this.#station
    for (const id of this.#own) replies.sentTo(id, thread)
    for (const id of this.#proxied) replies.delete(id)
  }

  #across(ask: CarriedAsk): CarriedAsk {
    const { replyTo = 0, chain = [] } = this.#border.besideOut(ask, this.#node)
    return { ...ask, replyTo, chain }
  }
}
