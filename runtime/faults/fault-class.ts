// Expected failures with a stable code, a message and a hint. They serialize across threads and nodes.
import { faultDetails } from './fault-details.ts'
import { describeCauses, describeThrown, installHint, thrownText } from './thrown.ts'
import { recordedKindOf, setSource, sourceOf } from './fault-source.ts'
import { setShown, textMarkOf, withTextOf } from './text-mark.ts'
import type { FaultDetails } from './fault-details.ts'
import type { Thrown } from './thrown.ts'

/** `unknown` means that the operation may have taken effect. */
export type FaultOutcome = 'known' | 'unknown'

export interface FaultOptions {
  /** One imperative sentence: what to do about it. */
  readonly hint: string
  /** Structured context. Values other than plain data become placeholders. */
  readonly details?: Readonly<Record<string, unknown>> | undefined
  /** The underlying thrown value, which may be undefined. */
  readonly cause?: unknown
  /** Default `known`. */
  readonly outcome?: FaultOutcome | undefined
}

/** A serialized fault. Only the name and message of its cause are included. */
export interface FaultRecord {
  readonly code: string
  readonly message: string
  readonly hint: string
  readonly details?: FaultDetails
  /** Left out if known. */
  readonly outcome?: FaultOutcome
  readonly cause?: Thrown
  /** Left out if the code implies it. Keep it when you copy a record, so that an app's fault is not read as Troupe's. */
  readonly kind?: 'refusal' | 'bug'
  /** Whether an app's user may read the text. Left out if the rest of the record implies that. @internal */
  readonly textMark?: 'own' | 'bug'
}

/**
 * An expected failure. When a handler throws one, the local or remote caller receives its code, message and hint.
 * @example
 * throw new Fault('account-overdrawn', `Cannot withdraw ${amount}: the balance is ${balance}`, {
 *   hint: 'Deposit first, or withdraw less.',
 *   details: { amount, balance },
 * })
 */
export class Fault extends Error {
  static {
    Fault.prototype.name = 'Fault'
  }

  // A brand check, unlike `instanceof`, does not run proxy traps.
  readonly #isFault = true
  /** Names the kind of failure, as `noun-state`; stable, meant for programs. */
  readonly code: string
  readonly hint: string
  readonly details: FaultDetails | undefined
  readonly outcome: FaultOutcome

  /**
   * @param code the noun and the state it is in: `mailbox-full`
   * @param message what was attempted, a colon, how things stood with values and units
   */
  constructor(code: string, message: string, options: Partial<FaultOptions> = {}) {
    super(message, 'cause' in options ? { cause: options.cause } : undefined)
    this.code = code
    this.hint = options.hint ?? ''
    this.details = options.details === undefined ? undefined : faultDetails(options.details)
    this.outcome = options.outcome ?? 'known'
  }

  /** Whether the value is a fault; never throws, whatever it is. */
  static is(this: void, value: unknown): value is Fault {
    return typeof value === 'object' && value !== null && #isFault in value && value.#isFault
  }

  /** Rebuilds a fault from its record, with a cause of the same name and message. */
  static from(this: void, record: FaultRecord): Fault {
    const { code, message, hint, details, outcome, cause } = record
    const fault = withoutStack(
      () =>
        new Fault(code, message, {
          hint,
          details,
          outcome,
          ...(cause === undefined ? {} : { cause: causeError(cause) }),
        }),
    )
    return setSource(withTextOf(fault, record), sourceOf(record))
  }

  /**
   * Wraps a thrown value in a fault without a stack; a fault is returned unchanged. Never throws. Users do not get its text.
   * @param attempted the first half of the message: `Cannot start "bank/ada"`
   */
  static wrap(error: unknown, code: string, attempted: string, details?: FaultOptions['details']): Fault {
    if (Fault.is(error)) return error
    const thrown = thrownText(error)
    const fault = withoutStack(
      () =>
        new Fault(code, `${attempted}: it threw ${thrown}${describeCauses(error)}`, {
          hint: installHint(error) ?? 'Fix the code that threw the cause, or make it throw a Fault.',
          cause: error,
          details,
        }),
    )
    return setShown(fault, false)
  }

  toJSON(): FaultRecord {
    const record = {
      code: this.code,
      // Text that was cut inside a character could not be sent or stored.
      message: this.message.toWellFormed(),
      hint: typeof this.hint === 'string' ? this.hint.toWellFormed() : this.hint,
      ...(this.details === undefined ? {} : { details: this.details }),
      ...(this.outcome === 'known' ? {} : { outcome: this.outcome }),
      ...(Object.hasOwn(this, 'cause') ? { cause: describeThrown(this.cause) } : {}),
      ...recordedKindOf(this),
    }
    const textMark = textMarkOf(this, record)
    return textMark === undefined ? record : { ...record, textMark }
  }
}

function causeError(cause: Thrown): Error {
  const error = new Error(cause.message)
  Object.defineProperty(error, 'name', { value: cause.name, configurable: true, writable: true })
  return cause.code === undefined ? error : Object.assign(error, { code: cause.code })
}

/** The stack of a wrapped or rebuilt fault is useless, and capturing it dominates the cost. */
function withoutStack(make: () => Fault): Fault {
  const framesMax = Error.stackTraceLimit
  try {
    Error.stackTraceLimit = 0
    return make()
  } finally {
    Error.stackTraceLimit = framesMax
  }
}
