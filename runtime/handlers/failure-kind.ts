// Decides whether a failure is a refusal, an outage or a bug. Stored work ends with a refusal, and waits through the others.
import { stackHead, thrownLine } from '../faults/stack-head.ts'
import { Fault } from '../faults/fault.ts'
import { isBug } from '../faults/app-faults.ts'
import { publishBug, withholdBug } from '../faults/bug-reports.ts'
import { declaredKindOf, hasTrait } from '../faults/declaration.ts'
import { sourceOf } from '../faults/fault-source.ts'
import { isOutage } from '../protocol/outage.ts'
import type { FaultKind } from '../faults/fault-table.ts'
import type { Directive } from '../definitions/supervision.ts'

/**
 * Ends a handler from outside. It is supervised like a bug, so an actor restarts and stored work is tried again, but the
 * app's code has not thrown it.
 */
export class HandlerEnded extends Error {
  readonly fault: Fault

  constructor({ message, hint }: Fault) {
    super(message)
    // A fault from a record has no stack, in which Troupe's own line would be shown as that of the bug.
    this.fault = Fault.from({ code: 'handler-failed', message, hint, details: { isBug: true } })
    withholdBug(this)
  }
}

/** @param directive what the actor's supervision does with this error */
export function failureKind(error: unknown, directive: Directive): FaultKind {
  if (Fault.is(error) && hasTrait(error, 'journal')) return 'outage'
  if (directive !== 'resume' || (Fault.is(error) && hasBugCode(error))) return 'bug'
  return isOutage(error) ? 'outage' : 'refusal'
}

/** Whether the answer to an ask reports a bug. A handler may also refuse an ask with a plain Error. */
export function reportsBug(fault: Fault): boolean {
  return hasBugCode(fault) && (fault.code !== 'handler-failed' || fault.details?.['isBug'] === true)
}

/** Publishes the bugs that `Fault.wrap` cannot recognize: a misuse of Troupe, and a plain error that answers nobody. */
export function publishHandlerBug(error: unknown, directive: Directive, hasCaller: boolean): void {
  if (!Fault.is(error)) {
    if (!hasCaller && directive !== 'resume') publishBug(error, 'handler-failed')
    return
  }
  // A fault without frames wraps another error, or comes from another actor.
  if (!reportsBug(error) || isBug(error.cause) || stackHead(error).length === 0) return
  const reference = publishBug(error, error.code)
  // The caller gets a copy of the fault, and would otherwise log it under a new reference.
  if (reference !== undefined) Reflect.set(error, 'details', { ...error.details, reference })
}

function hasBugCode(fault: Fault): boolean {
  // Only a key that Troupe has chosen is reused by mistake.
  if (fault.code === 'key-reused') return sourceOf(fault) === 'troupe' && fault.details?.['isBug'] === true
  return declaredKindOf(fault) === 'bug' || isSlowTransaction(fault)
}

/** Whether a workflow's transaction has used up its time by a bug; see `pausesSlowTransaction`. */
export function isSlowTransaction(fault: Fault): boolean {
  return fault.code === 'transaction-aborted' && fault.details?.['isBug'] === true
}

/** What a handler's caller gets for a thrown value. For a bug, its details have `isBug` and the `line`. */
export function handlerFault(error: unknown, name: string, path: string): Fault {
  // `instanceof` would run the traps of a thrown proxy.
  if (Error.isError(error) && error instanceof HandlerEnded) return error.fault
  const attempt = `Cannot handle "${name}" in "${path}"`
  return Fault.wrap(error, 'handler-failed', attempt, bugDetails(error))
}

export function bugDetails(error: unknown): { isBug: true; line: string | undefined } | undefined {
  return isBug(error) ? { isBug: true, line: thrownLine(error) } : undefined
}
