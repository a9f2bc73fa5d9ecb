// Turns an error into the fault that a client gets, and logs what only the operator should read.
import { sourceOf } from '../../../runtime/faults/fault-source.ts'
import { knownReference } from '../../../runtime/faults/bug-reports.ts'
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
import type { Caller } from '../../commands/framework/access.ts'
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
    const known = referenceIn(fault)
    if (
      last?.message !== fault.message ||
      (known ?? last.reference) !== last.reference ||
      clock.now() - last.atMs > sharedReferenceMs
    ) {
      last = { message: fault.message, atMs: clock.now(), reference: known ?? randomId(random) }
      logFault(fault, last.reference)
    }
    return Fault.from(withoutBugText(fault.toJSON(), last.reference))
  }
  function forClient(fault: Fault, caller: Caller | undefined): Fault {
    const showsBugs =
      options.showsBugs === true || (caller !== undefined && node.apps.access.hasRole(caller, 'view'))
    if (!showsBugs && quotesBug(fault)) return hide(fault)
    if (statusOf(fault) === 500) logFault(fault, referenceIn(fault))
    return withoutTextMark(showsBugs ? fault : withoutBugCause(fault))
  }
  return (error, caller, trace) =>
    trace?.report(toFault(error), (fault) => forClient(fault, caller)) ?? forClient(toFault(error), caller)
}

/** The reference under which a bug has been published or traced. An app's fault may have a detail of that name. */
function referenceIn(fault: Fault): string | undefined {
  const given = sourceOf(fault) === 'troupe' ? fault.details?.['reference'] : undefined
  return typeof given === 'string' ? given : knownReference(fault)
}
