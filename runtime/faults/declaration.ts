// Looks up a fault's kind, HTTP status and traits: in the table for Troupe's faults, and by convention for an app's.
import { appStatusOf, hasAppTrait, isPresumedOutage } from './app-faults.ts'
import { sourceOf } from './fault-source.ts'
import { faultRowOf } from './fault-table.ts'
import type { FaultLike } from './fault-source.ts'
import type { FaultKind, FaultTrait } from './fault-table.ts'

/** These make Troupe or a client try again. */
const retryTraits: ReadonlySet<FaultTrait> = new Set([
  'journal',
  'storage',
  'unreached',
  'resumable',
  'lagging',
])

/** The kind before `details.isTransient` and an unknown outcome are considered; `isOutage` adds those. */
export function declaredKindOf(fault: FaultLike): FaultKind {
  const source = sourceOf(fault)
  if (source === 'troupe') return faultRowOf(fault.code)?.[0] ?? 'refusal'
  return source === 'app' && isPresumedOutage(fault.code) ? 'outage' : 'refusal'
}

export function declaredStatusOf(fault: FaultLike): number {
  const isOutage = declaredKindOf(fault) === 'outage'
  const status = isOutage || sourceOf(fault) === 'troupe' ? faultRowOf(fault.code)?.[1] : undefined
  // 503 would invite a retry.
  const isFinal = isOutage && status === 503 && fault.details?.['isTransient'] === false
  return status === undefined || isFinal ? appStatusOf(fault.code) : status
}

export function hasTrait(fault: FaultLike, trait: FaultTrait): boolean {
  if (retryTraits.has(trait) && sourceOf(fault) === 'app-refusal') return false
  return faultRowOf(fault.code)?.includes(trait) ?? hasAppTrait(fault.code, trait)
}
