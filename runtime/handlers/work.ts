// Per-incarnation state for work that outlasts a handler; allocated on first use.
import type { HandlerSignal } from '../contracts/cancel-signal.ts'
import type { Fault } from '../faults/fault.ts'
import type { Message } from '../protocol/call-message.ts'
import type { Envelope, Origin } from '../protocol/envelope.ts'

export interface HandOverMessage extends Message {
  readonly origin?: Origin | undefined
}

export interface Reader {
  readonly envelope: Envelope
  /** Its start or its last heartbeat. */
  progressMs: number
  fail(error: unknown): void
}

/** One piece of pending work. It is already unregistered when either method is called. */
export interface Activity {
  /** Unique per actor, and prefixed with the kind of activity. */
  readonly key: string
  /** Whether a move would discard work that the actor has not declared interruptible. */
  readonly isUninterruptible?: boolean
  /** Its name in the log, if a shard handoff or a stop with a deadline waits for it. */
  readonly awaitedAs?: string | undefined
  /** Of a task: the message whose handler started it. */
  readonly startedBy?: string | undefined
  /** Of a read-only handler that is no stream, so that it can be listed as hung and ended. */
  readonly reader?: Reader | undefined
  /** The incarnation has ended. */
  abort(fault: Fault): void
  /** The actor is about to move. Returns the message that continues the work or reports its end. */
  handOver(): HandOverMessage | HandOverMessage[] | undefined
}

export class Work {
  readonly activities: Map<string, Activity> = new Map()
  #deferred: WeakMap<Envelope, () => void> | undefined = undefined
  #reading: Set<Envelope> | undefined = undefined
  /** Ids of calls that were cancelled before they started. */
  cancelled: Set<string> | undefined = undefined
  /** Replies that wait for the running handler's writes. Each receives the fault if the handler fails. */
  readonly afterHandler: ((fault?: Fault) => void)[] = []
  /** Running read-only handlers that a stop or move waits for. */
  readers = 0
  whenDrained: (() => void) | undefined = undefined
  /** `Cell.accepted` at the last search of the mailbox for control messages, and for read-only ones. */
  scannedControls = 0
  scannedReads = 0
  /** Backs `self.signal` outside cancellable calls. */
  lifetime: { readonly signal: HandlerSignal; abort(reason: Fault): void } | undefined = undefined

  /** Messages whose handler's return value is not the reply, each with a function that undoes this. */
  get deferred(): WeakMap<Envelope, () => void> {
    return (this.#deferred ??= new WeakMap())
  }

  /** Messages whose read-only handler is running. */
  get reading(): Set<Envelope> {
    return (this.#reading ??= new Set())
  }

  /** Allocates nothing: a WeakMap for each entity would slow every collection. */
  isDeferred(envelope: Envelope): boolean {
    return this.#deferred?.has(envelope) === true
  }
}
