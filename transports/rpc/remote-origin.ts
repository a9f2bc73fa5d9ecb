// The reply target of an ask whose caller is in another runtime.
import { Ask } from '../../runtime/messaging/ask.ts'
import { extendsBelowMs } from '../../runtime/messaging/ask-extension.ts'
import type { Operation } from '../../runtime/cell/diagnostics/operations.ts'
import type { Envelope, Origin } from '../../runtime/protocol/envelope.ts'
import type { Fault } from '../../runtime/faults/fault.ts'

/** Identifies a remote ask and its deadline. */
export interface RemoteAsk {
  readonly thread: number
  readonly id: number
  /** On this runtime's clock. */
  readonly dueMs: number
  /** The remote asks that led to this one, most recent first, as flattened (runtime, id) pairs. */
  readonly chain: readonly number[]
}

/** The runtime services that a remote origin uses. */
export interface ReplySender {
  nowMs(): number
  reply(ask: RemoteAsk, reply: unknown): void
  refuse(ask: RemoteAsk, fault: Fault): void
  /** Resolves with the time that the caller will still wait. */
  extend(ask: RemoteAsk): Promise<number>
  /** Whether the ask has come back to the runtime that sent it. */
  isOwn(ask: RemoteAsk): boolean
  /** If this runtime sent an ask in the chain, returns the message that was being handled at the time. */
  causeOf(chain: readonly number[]): Envelope | undefined
}

export class RemoteOrigin implements Origin {
  readonly isAsk = true
  ask: RemoteAsk
  sinceMs: number
  readonly operation: Operation | undefined
  readonly #replies: ReplySender
  #extension: Promise<void> | undefined = undefined

  constructor(ask: RemoteAsk, replies: ReplySender, operation?: Operation) {
    this.operation = operation
    this.ask = ask
    this.sinceMs = replies.nowMs()
    this.#replies = replies
  }

  /** Evaluated when the receiver makes a nested ask. A chain through this runtime continues along local envelopes. */
  get cause(): Envelope | undefined {
    return this.#replies.causeOf(this.ask.chain)
  }

  get dueMs(): number {
    return this.ask.dueMs
  }

  get wanted(): boolean {
    return this.#replies.nowMs() < this.ask.dueMs
  }

  get serializesReply(): boolean {
    return !this.#replies.isOwn(this.ask)
  }

  extend(): Promise<void> | undefined {
    const askedMs = this.#replies.nowMs()
    if (!this.wanted || this.dueMs - askedMs >= extendsBelowMs) return undefined
    return (this.#extension ??= this.#replies.extend(this.ask).then((leftMs) => {
      const addedMs = Math.max(0, askedMs + leftMs - this.dueMs)
      this.ask = { ...this.ask, dueMs: this.dueMs + addedMs }
      // The wait must not look like overload.
      this.sinceMs += addedMs
      this.#extension = undefined
    }))
  }

  settle(reply: unknown): void {
    this.#count()
    this.#replies.reply(this.ask, reply)
  }

  refuse(fault: Fault): void {
    this.#count(fault)
    this.#replies.refuse(this.ask, fault)
  }

  /** The caller has counted a late answer as an expiry. */
  #count(fault?: Fault): void {
    if (this.wanted) this.operation?.end(fault)
  }
}

/** Longest call chain in a record. Longer chains are truncated, so a cycle in them ends by timeout. */
export const remoteChainMax = 64

/** The remote asks that led to a message, most recent first. */
export function chainOf(cause: Envelope | undefined): readonly number[] {
  let origin = queuedOrigin(cause)
  while (origin instanceof Ask) origin = queuedOrigin(origin.cause)
  if (!(origin instanceof RemoteOrigin)) return noChain
  const { thread, id, chain } = origin.ask
  return [thread, id, ...chain].slice(0, remoteChainMax * 2)
}

function queuedOrigin(envelope: Envelope | undefined): Origin | undefined {
  return (envelope?.call?.wrapper ?? envelope)?.origin
}

export const noChain: readonly number[] = Object.freeze([])
