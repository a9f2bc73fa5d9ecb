// Turns an error into the fault that a client gets, and logs what only the operator should read.
import { sourceOf } from '../../../runtime/faults/fault-source.ts'
import { knownReference } from '../../../runtime/faults/bug-reports.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { isShown } from '../../../runtime/faults/text-mark.ts'
import { withoutCause, withReference } from '../../../runtime/faults/user-faults.ts'
import { isOutage } from '../../../runtime/protocol/outage.ts'
import { randomId } from '../../../runtime/messaging/outgoing-call.ts'
import { logOf } from '../../apps/apps.ts'
import { statusOf, toFault } from './fault-status.ts'
import type { Caller } from '../../commands/framework/access.ts'
import type { HttpContext } from './http-context.ts'

/** One fault of a shared read reaches all of its watchers, and an outage fails many requests. Each is logged once in this time. */
const sharedReferenceMs = 1_000

export function faultReporter({
  node,
  options,
}: Pick<HttpContext, 'node' | 'options'>): HttpContext['report'] {
  const log = logOf(node, 'http')
  const logFault = (fault: Fault, reference?: string): void => {
    const { message, code, cause } = fault
    log[isOutage(fault) && statusOf(fault) !== 500 ? 'warn' : 'error'](
      reference === undefined ? message : `${message} (reference ${reference})`,
      { code, stack: Error.isError(cause) ? cause.stack : undefined },
    )
  }
  let last: { readonly subject: string; readonly atMs: number; readonly reference: string } | undefined
  function hide(fault: Fault): Fault {
    const { clock, random } = node.runtime.host
    const known = referenceIn(fault)
    const { code, message } = fault
    const subject = isOutage(fault) ? code : message
    if (
      last?.subject !== subject ||
      (known ?? last.reference) !== last.reference ||
      clock.now() - last.atMs > sharedReferenceMs
    ) {
      last = { subject, atMs: clock.now(), reference: known ?? randomId(random) }
      logFault(fault, last.reference)
    }
    return Fault.from(withReference(fault.toJSON(), last.reference))
  }
  function forClient(fault: Fault, caller: Caller | undefined): Fault {
    const seesAll =
      options.showsBugs === true || (caller !== undefined && node.apps.access.hasRole(caller, 'view'))
    if (!seesAll && !isShown(fault)) return hide(fault)
    if (statusOf(fault) === 500) logFault(fault, referenceIn(fault))
    const { textMark, ...record } = fault.toJSON()
    if (textMark === undefined && (seesAll || record.cause === undefined)) return fault
    return Fault.from(seesAll ? record : withoutCause(record))
  }
  return (error, caller, trace) =>
    trace?.report(toFault(error), (fault) => forClient(fault, caller)) ?? forClient(toFault(error), caller)
}

/** The reference under which a bug has been published or traced. An app's fault may have a detail of that name. */
function referenceIn(fault: Fault): string | undefined {
  const given = sourceOf(fault) === 'troupe' ? fault.details?.['reference'] : undefined
  return typeof given === 'string' ? given : knownReference(fault)
}
