// Holds what an actor sends while its state is ahead of its journal, and releases it in order as records become durable.
import type { VolatileEffect } from '../protocol/volatile-effect.ts'
import type { CommitCodec } from '../contracts/commit.ts'
import type { Fault } from '../faults/fault.ts'

/** Outputs that a gate holds before its actor stops taking messages. */
const heldOutputsMax = 1_024

/** Gets the fault instead, if a record that it waited for is lost. */
export type Output = (fault: Fault | undefined) => void

export interface HandlerAsk {
  readonly path: string
  readonly name: string
  readonly payload: unknown
  /** The caller that its metadata names, or empty. */
  readonly caller: string
  /** It has an `idempotencyKey`. */
  readonly hasOwnKey: boolean
}

/** Where code that runs for a durable actor hands in what it sends. */
export interface Gate {
  hold(output: Output, described?: VolatileEffect): void
  /** A held value may be a part of the state, which later messages change. @throws {Fault} `payload-unencodable` */
  copy<T>(value: T): T
  /** The gate for a request whose answer the sender awaits. @throws {Fault} `ask-after-change` */
  forRequest(attempt: string): OutputGate
  /** Sends an ask with a `retryKey`, if the handler that makes it may be undone and run again. Otherwise it does nothing. */
  askOnce?(ask: HandlerAsk, send: (retryKey: string) => Promise<unknown>): Promise<unknown> | undefined
}

export class OutputGate implements Gate {
  readonly #codec: CommitCodec
  readonly #held: { readonly seq: number; readonly output: Output }[] = []
  /** The last record that the state reflects, and the last durable one. */
  #appliedSeq = 0
  #durableSeq = 0
  /** The state has changes that will never be durable, so nothing may leave any more. */
  #fault: Fault | undefined = undefined
  /** What waits for a record that has yet to be appended. */
  #paused: Output[] | undefined = undefined

  constructor(codec: CommitCodec) {
    this.#codec = codec
  }

  get isClosed(): boolean {
    return this.#appliedSeq > this.#durableSeq || this.#held.length > 0 || this.#paused !== undefined
  }

  get heldCount(): number {
    return this.#held.length + (this.#paused?.length ?? 0)
  }

  get isFull(): boolean {
    return this.#held.length + this.#appliedSeq - this.#durableSeq >= heldOutputsMax
  }

  /** @param durableSeq the last durable record */
  closeUntil(seq: number, durableSeq: number): void {
    this.#durableSeq = durableSeq
    this.#appliedSeq = seq
  }

  /** Runs the output once everything that the state reflects now is durable. */
  hold(output: Output): void {
    if (this.#paused !== undefined) this.#paused.push(output)
    else if (this.#fault !== undefined || !this.isClosed) output(this.#fault)
    else this.#held.push({ seq: this.#appliedSeq, output })
  }

  /** Makes new outputs also wait for the records that are appended before `resume`. */
  pause(): void {
    this.#paused ??= []
  }

  /** @param fault why their record could not be appended */
  resume(fault?: Fault): void {
    const outputs = this.#paused ?? []
    this.#paused = undefined
    for (const output of outputs)
      if (fault === undefined) this.hold(output)
      else output(fault)
  }

  opened(): Promise<void> {
    return new Promise((resolve, reject) =>
      this.hold((fault) => (fault === undefined ? resolve() : reject(fault))),
    )
  }

  /** Reports the outcome of each record, in order. */
  ended(seq: number, fault: Fault | undefined): void {
    this.#fault ??= fault
    if (this.#fault === undefined) this.#durableSeq = seq
    const waiting = this.#fault === undefined ? this.#held.findIndex((held) => held.seq > seq) : -1
    for (const { output } of this.#held.splice(0, waiting < 0 ? Infinity : waiting)) output(this.#fault)
  }

  forRequest(): this {
    return this
  }

  copy<T>(value: T): T {
    const isRefusedText = typeof value === 'string' && !value.isWellFormed()
    if (Object(value) !== value && typeof value !== 'symbol' && !isRefusedText) return value
    return this.#codec.copy(value, 'send a message or reply') as T
  }
}
