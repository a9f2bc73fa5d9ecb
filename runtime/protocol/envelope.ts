// A message with its receiver, sender and origin.
import type { Connection } from '../definitions/connections.ts'
import type { HandlerSignal } from '../contracts/cancel-signal.ts'
import type { CallHeader, Metadata } from './call-message.ts'
import type { Directive } from '../definitions/supervision.ts'
import type { Fault } from '../faults/fault.ts'

/** A sender or receiver. The path is computed lazily, off the message path. */
export interface Addressable {
  readonly path: string
}

/** The ask or timer that tracks a message's outcome. */
export interface Origin {
  /** Whether a caller awaits the reply. */
  readonly isAsk: boolean
  /** False once the ask has expired or the timer is cancelled. */
  readonly wanted: boolean
  /** The message whose handler sent this one; these links form the ask chain. */
  readonly cause: Envelope | undefined
  /** When an ask times out, on this runtime's clock. */
  readonly dueMs?: number
  /** When an ask was sent in this runtime, or arrived in it. */
  readonly sinceMs?: number
  /** Set on an ask whose outcome is counted. */
  readonly operation?: { reached(cell: Addressable): void } | undefined
  /** Set if handling the message must be recorded. */
  readonly receipt?: Receipt
  /** Idempotency keys that the handler uses in its own asks never expire. */
  readonly keepsKeys?: boolean
  /** Whether `settle` keeps no reference to the reply. */
  readonly serializesReply?: boolean
  /** Asks the caller for more time; see `ask-extension.ts`. Resolves once `dueMs` shows its answer. */
  extend?(): Promise<void> | undefined
  /** The handler has ended with this reply. */
  settle(reply: unknown): void
  /** The message was not handled, or its handler has failed. */
  refuse(fault: Fault): void
}

/** A system message that needs the journal before it can be unwrapped. Resolves to the rest of that work, and never rejects. */
export type Postponed = Promise<() => Envelope | 'taken'>

/** A handler's result. */
export type Outcome = { readonly reply: unknown } | { readonly error: unknown }

/** Records a message as handled when its handler completes. */
export interface Receipt {
  /** The same whenever this actor gets the message again. */
  readonly id: string
  /** Of stored work: whether its ids are derived without that `IdSecret`. */
  ignoresSecret?(secret: string): boolean
  /** Nothing is recorded if the handler has no effect. */
  readonly isOptional?: boolean
  /** Its sender repeats the message for a few minutes at most. */
  readonly isBrief?: boolean
  /** An entity recognizes a duplicate before the record is durable, so it may begin its next message. */
  readonly mayRunAhead: boolean
  /** If true, a failed delivery is not a dead letter. */
  readonly willBeRedelivered: boolean
  /** Every attempt failed, so there is no redelivery. */
  readonly isPoisoned: boolean
  /** The message was refused, and the journal has it as a dead letter. */
  readonly isStored?: boolean
  /** Whether the running attempt at a redelivered message is the last before it is quarantined or stuck. */
  readonly isLastTry?: boolean
  /** Counts the running attempt before its actor is killed. */
  abandon?(): void
  /** Adds the handled mark to the next commit. */
  stage(): void
  /** Adds the reply to an entity's record, just before that is appended. */
  stageReply?(reply: unknown, hasEffects?: boolean): void
  /** Called instead of `stageReply` if an optional receipt's handler has answered without an effect. */
  hadNoEffect?(reply: unknown, entityHasData: boolean): void
  /** Settles with the handler's outcome once its effects are durable. */
  complete(outcome: Outcome): Promise<unknown>
  /** The handler of an actor without a journal has failed. */
  failed(error: unknown, directive: Directive): void
}

/** One shape for all messages, so that the paths that touch it stay monomorphic. */
export class Envelope {
  readonly to: Addressable
  readonly name: string
  readonly payload: unknown
  readonly from: Addressable | undefined
  readonly origin: Origin | undefined
  /** Whether it came from or through another node. */
  readonly isFromPeer: boolean
  /** Only for `gate-of.ts`. A gate refers to its message, so a WeakMap would keep both until a full collection. */
  gate: object | undefined

  // Positional parameters avoid an extra allocation per message.
  // oxlint-disable-next-line max-params
  constructor(
    to: Addressable,
    name: string,
    payload: unknown,
    from: Addressable | undefined,
    origin: Origin | undefined,
    isFromPeer = false,
  ) {
    this.to = to
    this.name = name
    this.payload = payload
    this.from = from
    this.origin = origin
    this.isFromPeer = isFromPeer
  }

  /** A getter, so that plain messages need no field for it. */
  get call(): CallContext | undefined {
    return undefined
  }
}

/** What accompanies a message while its handler runs. */
export interface CallContext extends CallHeader {
  /** The message as it was queued. */
  readonly wrapper: Envelope
  /** Interceptors may add to it. */
  metadata?: Metadata | undefined
  /** The client that the message came from, or that it is about. */
  readonly connection?: Connection
  /** Of a task. */
  readonly signal?: HandlerSignal
  /** Set if the caller can cancel. */
  readonly cancellable?: {
    /** Costly, so it is created only for a handler that reads it. */
    readonly signal: HandlerSignal
    /** Why the call has been aborted. */
    readonly reason: Fault | undefined
    /** Call if the reply will come after the handler has returned. */
    track(): void
    /** Stops tracking the call without answering it. */
    release(): unknown
  }
}

/** An unwrapped message. It is never queued; see `toQueued`. */
export class CallEnvelope extends Envelope {
  readonly #call: CallContext

  constructor(
    { to, name, payload, from, origin, isFromPeer }: Omit<Envelope, 'call' | 'gate'>,
    call: CallContext,
  ) {
    super(to, name, payload, from, origin, isFromPeer)
    this.#call = call
  }

  override get call(): CallContext {
    return this.#call
  }
}

/** Returns the form in which a message goes back to the mailbox or into the stash. */
export function toQueued(envelope: Envelope): Envelope {
  envelope.call?.cancellable?.release()
  return envelope.call?.wrapper ?? envelope
}
