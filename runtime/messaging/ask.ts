// Pending request/response state and its timeout.
import { copyFault } from '../faults/copy-fault.ts'
import { askExtensionMsMax, extendCallers, extendsBelowMs } from './ask-extension.ts'
import { unsentReply } from '../protocol/late-fault.ts'
import { contextOwner, rejectAs } from '../cell/context.ts'
import { Fault } from '../faults/fault.ts'
import type { Operation } from '../cell/diagnostics/operations.ts'
import type { FaultRecord } from '../faults/fault.ts'
import type { Envelope, Origin, Addressable } from '../protocol/envelope.ts'
import type { TimerEntry, TimerQueue } from '../time/timer-queue.ts'
import { timeoutMsDefault } from '../protocol/ask-timeout.ts'

/** Ask outcomes: `opened` = replied + faulted + expired + waiting. */
export class AskCounters {
  opened = 0
  replied = 0
  faulted = 0
  expired = 0
  /** Results dropped because the ask had already settled. */
  late = 0
  /** Set by the cluster: why an actor cannot reply at present, if that is known. */
  explainTimeout: ((path: string) => Fault | undefined) | undefined = undefined
  /** Set by the entity manager: why an entity last failed. */
  failureOf: ((path: string) => FaultRecord | undefined) | undefined = undefined

  get waiting(): number {
    return this.opened - this.replied - this.faulted - this.expired
  }
}

/** Settles once, with a reply, a fault or a timeout. Later results are counted and dropped. */
export class Ask implements Origin, TimerEntry {
  dueMs = 0
  seq = 0
  heapIndex = -1
  readonly isAsk = true
  readonly cause: Envelope | undefined
  readonly promise: Promise<unknown>
  readonly #to: Addressable
  /** The message name shown in a timeout. */
  name: string
  readonly #timers: TimerQueue
  readonly #counters: AskCounters
  /** The correlation table of a pending remote ask. */
  table: { delete(id: number): void } | undefined = undefined
  id = 0
  /** See `AskOptions.convertReply`. */
  convertReply: ((reply: unknown) => unknown) | undefined = undefined
  operation: Operation | undefined = undefined
  readonly #caller = contextOwner()
  #timeoutMs = 0
  #extendedMs = 0
  #isOpen = true
  #resolve: ((reply: unknown) => void) | undefined = undefined
  #reject: ((fault: Fault) => void) | undefined = undefined

  constructor(
    message: { readonly to: Addressable; readonly name: string; readonly cause: Envelope | undefined },
    timers: TimerQueue,
    counters: AskCounters,
  ) {
    this.#to = message.to
    this.name = message.name
    this.cause = message.cause
    this.#timers = timers
    this.#counters = counters
    counters.opened++
    this.promise = new Promise((resolve, reject) => {
      this.#resolve = resolve
      this.#reject = reject
    })
  }

  /** Starts the deadline. */
  expireAt(nowMs: number, timeoutMs: number): void {
    this.#timeoutMs = timeoutMs
    if (timeoutMs === timeoutMsDefault) this.#timers.addInOrder(this, nowMs + timeoutMs)
    else this.#timers.add(this, nowMs + timeoutMs)
  }

  extend(): undefined {
    const leftMs = this.dueMs - this.#timers.now()
    if (!this.#isOpen || this.#timeoutMs !== timeoutMsDefault || leftMs >= extendsBelowMs) return
    const addedMs = Math.min(Math.floor(timeoutMsDefault - leftMs), askExtensionMsMax - this.#extendedMs)
    if (addedMs === 0) return
    this.#extendedMs += addedMs
    this.#timers.remove(this)
    this.#timers.add(this, this.dueMs + addedMs)
    if (this.cause !== undefined) extendCallers(this.cause)
  }

  get sinceMs(): number {
    return this.dueMs - this.#timeoutMs
  }

  get receiver(): string {
    return this.#to.path
  }

  get wanted(): boolean {
    return this.#isOpen
  }

  get serializesReply(): boolean {
    return this.convertReply !== undefined
  }

  settle(reply: unknown): void {
    if (!this.#close()) return
    this.#counters.replied++
    try {
      this.#resolve?.(this.convertReply === undefined ? reply : this.convertReply(reply))
      this.operation?.end()
    } catch (fault) {
      this.#fail(unsentReply(fault))
    }
  }

  refuse(fault: Fault): void {
    if (!this.#close()) return
    this.#counters.faulted++
    this.#fail(fault)
  }

  /** Called by the timer queue on timeout. */
  due(): void {
    if (!this.#isOpen) return
    this.#isOpen = false
    this.table?.delete(this.id)
    this.#counters.expired++
    const attempt = `Cannot ask "${this.#to.path}" for "${this.name}"`
    const cause = this.#counters.explainTimeout?.(this.#to.path)
    const waitedMs = this.#timeoutMs + this.#extendedMs
    const why = cause === undefined ? '' : `. ${cause.message}`
    this.#fail(
      new Fault('ask-expired', `${attempt}: no reply within ${waitedMs} ms, the outcome is unknown${why}`, {
        hint: 'Inspect the actor with "why"; retry only if the message is idempotent.',
        outcome: 'unknown',
        details: { timeoutMs: this.#timeoutMs },
        ...(cause === undefined ? {} : { cause, hint: cause.hint }),
      }),
    )
  }

  #fail(fault: Fault): void {
    this.operation?.end(fault)
    rejectAs(this.#caller, this.#reject, copyFault(fault))
  }

  #close(): boolean {
    if (!this.#isOpen) {
      this.#counters.late++
      return false
    }
    this.#isOpen = false
    this.table?.delete(this.id)
    this.#timers.remove(this)
    return true
  }
}
