// Routes replies to the local or remote caller that awaits them.
import { Ask } from '../../runtime/messaging/ask.ts'
import { timeoutMsDefault } from '../../runtime/protocol/ask-timeout.ts'
import { ProxiedAsk } from './request-proxy.ts'
import { RemoteOrigin } from './remote-origin.ts'
import { unsentReply } from '../../runtime/protocol/late-fault.ts'
import type { Operation } from '../../runtime/cell/diagnostics/operations.ts'
import type { Fault } from '../../runtime/faults/fault.ts'
import type { Addressable, Envelope } from '../../runtime/protocol/envelope.ts'
import type { Host } from '../../runtime/cell/cell.ts'
import type { ReplySender, RemoteAsk } from './remote-origin.ts'
import type { LinkRegistry } from '../link/links.ts'
import type { ReplyTable, PendingRequest } from './reply-table.ts'
import type { RemoteOffer } from '../routing/routed-message.ts'

export interface ReplyRouterDeps {
  readonly host: Host
  /** This runtime's id. */
  readonly thread: number
  readonly replies: ReplyTable
}

export class ReplyRouter implements ReplySender {
  readonly #host: Host
  readonly #thread: number
  readonly #replies: ReplyTable
  readonly #links: LinkRegistry

  constructor({ host, thread, replies }: ReplyRouterDeps, links: LinkRegistry) {
    this.#host = host
    this.#thread = thread
    this.#replies = replies
    this.#links = links
  }

  /** The scheduler's cached time in whole milliseconds. At worst, an ask that has just expired is still handled. */
  nowMs(): number {
    return this.#host.scheduler.recordMs
  }

  /** The reply target of an ask in a moved mailbox: a remote origin, or the local ask if it was sent from here. */
  originOf(ask: RemoteAsk): RemoteOrigin | Ask {
    return (ask.thread === this.#thread ? this.ownAsk(ask.id) : undefined) ?? new RemoteOrigin(ask, this)
  }

  /** The reply target of an ask that has arrived on a link. */
  received(
    ask: RemoteAsk,
    to: Addressable,
    message: Pick<Envelope, 'name' | 'payload' | 'from'>,
  ): RemoteOrigin {
    return new RemoteOrigin(ask, this, this.beginAsk(to, message))
  }

  /** Begins to count an ask that has arrived on a link. */
  beginAsk(to: Addressable, message: Pick<Envelope, 'name' | 'payload' | 'from'>): Operation | undefined {
    const { operations } = this.#host
    return operations.beginAsk(to, message, operations.clock?.now() ?? 0)?.sentBy(message.from)
  }

  /** A local ask, or undefined if it is no longer pending. */
  ownAsk(id: number): Ask | undefined {
    const asked = this.#replies.peek(id)
    return asked instanceof Ask ? asked : undefined
  }

  /** Builds an offer that reports its outcome to its local or remote sender. */
  offerOf(offer: Omit<RemoteOffer, 'settle' | 'refuse'>): RemoteOffer {
    const ask = { thread: offer.replyTo, id: offer.id, dueMs: offer.dueMs, chain: [] }
    return {
      ...offer,
      settle: () => this.reply(ask, null),
      refuse: (fault) => this.refuse(ask, fault),
    }
  }

  /** Removes a pending request, and counts the reply as late if there is none. @param from the replying runtime */
  take(id: number, from: number = this.#thread): PendingRequest | undefined {
    const waiting = this.#replies.take(id, from)
    if (waiting === undefined) this.#host.asks.late++
    else if (from !== this.#thread) waiting.operation?.forget()
    return waiting
  }

  causeOf(chain: readonly number[]): Envelope | undefined {
    for (let step = 0; step + 1 < chain.length; step += 2)
      if (chain[step] === this.#thread) return this.ownAsk(chain[step + 1] ?? 0)?.cause
    return undefined
  }

  isOwn({ thread }: RemoteAsk): boolean {
    return thread === this.#thread
  }

  extend({ thread, id, dueMs }: RemoteAsk): Promise<number> {
    if (thread === this.#thread) return this.extendPending(id, thread)
    return new Promise((resolve) => {
      const request: PendingRequest = {
        settle: (leftMs) => resolve(typeof leftMs === 'number' ? Math.min(leftMs || 0, timeoutMsDefault) : 0),
        refuse: () => resolve(0),
        isOver: () => this.nowMs() >= dueMs,
      }
      this.#links.when(thread, (link) =>
        link === undefined ? resolve(0) : link.extend(this.#replies.open(request, thread), id),
      )
    })
  }

  /** Extends an ask that this runtime has sent or passed on. @returns the time that it has left */
  async extendPending(id: number, from: number): Promise<number> {
    const pending = this.#replies.peek(id, from)
    const origin = pending instanceof ProxiedAsk ? pending.origin : pending
    if (!(origin instanceof Ask || origin instanceof RemoteOrigin)) return 0
    await origin.extend()
    return origin.dueMs - this.#host.clock.now()
  }

  reply({ thread, id }: RemoteAsk, reply: unknown): void {
    if (thread === this.#thread) {
      this.take(id)?.settle(reply)
      return
    }
    this.#links.when(thread, (link) => {
      try {
        link?.reply(id, reply)
      } catch (fault) {
        link?.refuse(id, unsentReply(fault))
      }
    })
  }

  refuse({ thread, id }: RemoteAsk, fault: Fault): void {
    if (thread === this.#thread) this.take(id)?.refuse(fault)
    else this.#links.when(thread, (link) => link?.refuse(id, fault))
  }
}
