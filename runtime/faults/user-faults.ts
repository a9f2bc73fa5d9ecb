// The two forms in which an app's user gets a fault: its own text, or a reference with which an operator finds that text.
import { faultRowOf } from './fault-table.ts'
import type { FaultRecord } from './fault-class.ts'

/** These decide the HTTP status, and whether a client retries. */
const keptDetails: ReadonlySet<string> = new Set([
  'status',
  'isTransient',
  'isOverload',
  'retryAfterMs',
  'failure',
  'isBug',
])

/** For a fault that is not `isShown`. */
export function withReference(
  { code, outcome, kind, details = {} }: FaultRecord,
  reference: string,
): FaultRecord {
  const kept = Object.entries(details).filter(([name]) => keptDetails.has(name))
  return {
    code,
    message: hiddenText(reference),
    hint:
      faultRowOf(code)?.[1] === 503
        ? "Try again later. If it keeps failing, give this reference to the service's operator."
        : "Give this reference to the service's operator.",
    details: { ...Object.fromEntries(kept), reference },
    ...(outcome && { outcome }),
    ...(kind && { kind }),
  }
}

export function hiddenText(reference: string): string {
  return `The service could not complete this (reference ${reference})`
}

/** For a fault that `isShown`. Its cause can quote anything, and its mark means nothing to a client. */
export function withoutCause(fault: FaultRecord): FaultRecord {
  const { cause: _cause, textMark: _textMark, ...record } = fault
  return record
}
