// The definition of an outage: Troupe could not deliver or answer a request, through no fault of that request.
import { Fault } from '../faults/fault.ts'
import { declaredKindOf, hasTrait } from '../faults/declaration.ts'
import type { FaultLike } from '../faults/fault-source.ts'

/** Whether the same request may succeed later. Stored work waits through any outage. */
export function isOutage(error: unknown): error is Fault {
  if (!Fault.is(error) || error.details?.['isTransient'] === false) return false
  return declaredKindOf(error) === 'outage' || mayRetry(error)
}

/** Whether an outage is certainly Troupe's own, and due neither to an app's actors nor to an outside service. */
export function isClusterOutage(fault: Fault): boolean {
  return declaredKindOf(fault) === 'outage' && !hasTrait(fault, 'ambiguous') && isOutage(fault)
}

/** Whether the outage is one that passes by itself, so that a waiting caller should try again. */
export function mayRetry(fault: FaultLike): boolean {
  const { code, details, outcome } = fault
  if (hasTrait(fault, 'final') || details?.['isTransient'] === false) return false
  if (details?.['isTransient'] === true) return true
  // Otherwise a failed actor is worth waiting for only if an outage made it fail.
  const failure = code === 'actor-failed' || code === 'entity-cooling' ? details?.['failure'] : undefined
  if (typeof failure === 'string') return mayRetry({ code: failure })
  if (outcome === 'unknown') return true
  return declaredKindOf(fault) === 'outage' && !hasTrait(fault, 'needsRepair')
}

/** Whether an ask with `retry` is repeated after this fault. */
export function isRetried(fault: FaultLike): boolean {
  // The receiver drops an ask whose time is up, and that refusal can arrive just before the caller's own timeout.
  return mayRetry(fault) || fault.code === 'message-unwanted'
}
