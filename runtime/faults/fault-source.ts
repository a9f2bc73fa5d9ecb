// Remembers whether Troupe or an app made a fault, and carries that through its record.
// This is no field of `Fault`, because apps subclass it and add fields of their own.
import { appStatusOf, isPresumedOutage } from './app-faults.ts'
import { faultRowOf } from './fault-table.ts'

/** `app-refusal` is an app's fault whose code must not be read as an outage. */
export type FaultSource = 'troupe' | 'app' | 'app-refusal'

/** An outage is always implied by its code or its details. */
export type RecordedKind = 'refusal' | 'bug'

/** A fault, or a part of its record. */
export interface FaultLike {
  readonly code: string
  readonly message?: string
  readonly hint?: string
  readonly details?: Readonly<Record<string, unknown>> | undefined
  readonly outcome?: string
  readonly kind?: unknown
}

const sources = new WeakMap<FaultLike, FaultSource>()

export function sourceOf(fault: FaultLike): FaultSource {
  return sources.get(fault) ?? (fault instanceof Error ? 'app' : sourceOfRecord(fault))
}

export function setSource<F extends FaultLike>(fault: F, source: FaultSource): F {
  sources.set(fault, source)
  return fault
}

export function markAsTroupes<F extends FaultLike>(fault: F): F {
  return faultRowOf(fault.code) === undefined ? fault : setSource(fault, 'troupe')
}

/** The field `kind` of a fault's record. It is left out where the code implies it, so most records are as they were in 0.4.0. */
export function recordedKindOf(fault: FaultLike): { readonly kind?: RecordedKind } {
  const source = sourceOf(fault)
  if (source === 'app-refusal') return { kind: 'refusal' }
  if (source === 'troupe') return sourceWithoutKind(fault) === 'troupe' ? {} : { kind: 'bug' }
  if (isPresumedOutage(fault.code)) return {}
  const row = faultRowOf(fault.code)
  const readsAlike = row === undefined || (row[0] === 'refusal' && row[1] === appStatusOf(fault.code))
  return readsAlike ? {} : { kind: 'refusal' }
}

export function isRecordedKind(value: unknown): value is RecordedKind {
  return value === 'refusal' || value === 'bug'
}

function sourceOfRecord(record: FaultLike): FaultSource {
  if (record.kind === 'refusal') return 'app-refusal'
  return record.kind === 'bug' ? 'troupe' : sourceWithoutKind(record)
}

/** Codes of Troupe's bugs that apps are likely to use for their refusals. */
const commonCodes =
  /^(key|name|transaction|query|entity|metadata|window|timer)-invalid$|^(message|event)-unknown$|^(query|payload)-too-large$|^upgrade-failed$/

/** Peers and records of 0.4.0 and earlier never have a kind. This reads them as 0.4.0 did, by their wording. */
function sourceWithoutKind({ code, message, hint }: FaultLike): FaultSource {
  if (faultRowOf(code) === undefined) return 'app'
  if (!commonCodes.test(code) || typeof message !== 'string') return 'troupe'
  return message.startsWith('Cannot ') && hint !== '' ? 'troupe' : 'app'
}
