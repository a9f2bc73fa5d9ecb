// The reply target of an ask whose caller is in another runtime.
import { Ask } from '../../runtime/ask.ts'
import type { Envelope, Origin } from '../../runtime/envelope.ts'
import type { Fault } from '../../runtime/fault.ts'

/** Identifies a remote ask and its deadline. */
export interface FarAsk {
  readonly thread: number
  readonly id: number
  /** On this runtime's clock. */
  readonly dueMs: number
  /** The remote asks that led to this one, most recent first, as flattened (runtime, id) pairs. */
  readonly chain: readonly number[]
}

/** The runtime services that a remote origin uses. */
export interface FarAnswers {
  nowMs(): number
  reply(ask: FarAsk, reply: unknown): void
  refuse(ask: FarAsk, fault: Fault): void
  /** If this runtime sent an ask in the chain, returns the message that was being handled at the time. */
  causeOf(chain: readonly number[]): Envelope | undefined
}

export class FarOrigin implements Origin {
  readonly isAsk = true
  readonly ask: FarAsk
  readonly #answers: FarAnswers

  constructor(ask: FarAsk, answers: FarAnswers) {
    this.ask = ask
    this.#answers = answers
  }

  /** Evaluated when the receiver makes a nested ask. A chain through this runtime continues along local envelopes. */
  get cause(): Envelope | undefined {
    return this.#answers.causeOf(this.ask.chain)
  }

  get wanted(): boolean {
    return this.#answers.nowMs() < this.ask.dueMs
  }

  settle(reply: unknown): void {
    this.#answers.reply(this.ask, reply)
  }

  refuse(fault: Fault): void {
    this.#answers.refuse(this.ask, fault)
  }
}

/** Longest call chain in a record. Longer chains are truncated, so a cycle in them ends by timeout. */
export const farChainMax = 64

/** The remote asks that led to a message, most recent first. */
export function chainOf(cause: Envelope | undefined): readonly number[] {
  let step = cause
  while (step?.origin instanceof Ask) step = step.origin.cause
  if (!(step?.origin instanceof FarOrigin)) return none
  const { thread, id, chain } = step.origin.ask
  return [thread, id, ...chain].slice(0, farChainMax * 2)
}

const none: readonly number[] = Object.freeze([])
