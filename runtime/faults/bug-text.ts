// Finds the text of a bug in a fault. The engine quotes the values that it has met, which can be anybody's data.
import { isBug } from './app-faults.ts'
import { Fault } from './fault-class.ts'
import { ambiguousError, engineError, mayQuoteBug, quotingCodes, textMarkOf } from './text-mark.ts'
import type { FaultRecord } from './fault-class.ts'

/** These codes can report an error that was thrown to refuse a request. A bug has `details.isBug`, or pauses its run. */
const refusingCodes: ReadonlySet<string> = new Set(['handler-failed', 'step-failed', 'workflow-failed'])
/** `JSON.parse` refuses a message without being a bug, but it quotes its input, which may be stored data. */
const quotedJson = /\bSyntaxError: .* is not valid JSON/

export function quotesBug(fault: Fault | FaultRecord): boolean {
  const { code, message, details, cause } = fault
  const mark = textMarkOf(fault)
  if (mark === 'bug') return true
  if (mark === 'own') return details?.['isBug'] === true
  // These describe the caller's own input, unless the code of a schema has failed.
  if (code === 'payload-refused' && cause === undefined) return false
  if (code === 'request-invalid' || code === 'argument-invalid')
    return cause !== undefined && engineError.test(message)
  if (details?.['isBug'] === true || quotingCodes.has(code)) return true
  if (engineError.test(message) || quotedJson.test(message)) return true
  if (!ambiguousError.test(message)) return false
  const isOriginal = [RangeError, SyntaxError, URIError].some((type) => cause instanceof type)
  return isOriginal ? isBug(cause) : !refusingCodes.has(code)
}

/** These decide the HTTP status, and whether a client retries. */
const keptDetails: ReadonlySet<string> = new Set([
  'status',
  'isTransient',
  'isOverload',
  'retryAfterMs',
  'failure',
  'isBug',
])

/** @param reference lets an operator find the text */
export function withoutBugText(
  { code, outcome, kind, details = {} }: FaultRecord,
  reference: string,
): FaultRecord {
  const kept = Object.entries(details).filter(([name]) => keptDetails.has(name))
  return {
    code,
    message: hiddenText(reference),
    hint: "Give this reference to the service's operator.",
    details: { ...Object.fromEntries(kept), reference },
    ...(outcome && { outcome }),
    ...(kind && { kind }),
  }
}

export function hiddenText(reference: string): string {
  return `The service could not complete this (reference ${reference})`
}

/** An app's fault keeps its own text, but its record would also carry the message of the bug that it has caught. */
export function withoutBugCause(fault: Fault): Fault {
  const { cause, ...record } = fault.toJSON()
  const isQuoted = cause !== undefined && mayQuoteBug(`${cause.name}: ${cause.message}`)
  return isQuoted && !fault.message.includes(cause.message) ? Fault.from(record) : fault
}

/** The mark is for other threads and nodes, and means nothing to a client. */
export function withoutTextMark(fault: Fault): Fault {
  const { textMark, ...record } = fault.toJSON()
  return textMark === undefined ? fault : Fault.from(record)
}
