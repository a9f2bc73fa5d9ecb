// Turns an error into the fault that a client gets, and logs what only the operator should read.
import { Fault } from '../../../runtime/fault.ts'
import {
  quotesBug,
  withoutBugCause,
  withoutBugText,
  withoutTextMark,
} from '../../../runtime/faults/bug-text.ts'
import { randomId } from '../../../runtime/messaging/outgoing-call.ts'
import { logOf } from '../../apps/apps.ts'
import { statusOf, toFault } from './fault-status.ts'
import type { HttpContext } from './http-context.ts'

/** One fault of a shared read reaches all of its watchers, and is logged once. */
const sharedReferenceMs = 1_000

export function faultReporter({
  node,
  options,
}: Pick<HttpContext, 'node' | 'options'>): HttpContext['report'] {
  const log = logOf(node, 'http')
  const logFault = ({ message, code, cause }: Fault, reference?: string): void =>
    log.error(reference === undefined ? message : `${message} (reference ${reference})`, {
      code,
      stack: Error.isError(cause) ? cause.stack : undefined,
    })
  let last: { readonly message: string; readonly atMs: number; readonly reference: string } | undefined
  function hide(fault: Fault): Fault {
    const { clock, random } = node.runtime.host
    if (last?.message !== fault.message || clock.now() - last.atMs > sharedReferenceMs) {
      last = { message: fault.message, atMs: clock.now(), reference: randomId(random) }
      logFault(fault, last.reference)
    }
    return Fault.from(withoutBugText(fault.toJSON(), last.reference))
  }
  return (error, caller) => {
    const fault = toFault(error)
    const showsBugs =
      (options.showsBugs ?? !node.behaviour.hidesBugText) ||
      (caller !== undefined && node.apps.access.hasRole(caller, 'view'))
    if (!showsBugs && quotesBug(fault, node.behaviour.hidesFaultsByWording)) return hide(fault)
    if (statusOf(fault) === 500) logFault(fault)
    return withoutTextMark(showsBugs ? fault : withoutBugCause(fault))
  }
}
