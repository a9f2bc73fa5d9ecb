// Decides whether a failure is a refusal, an outage or a bug. Stored work ends with a refusal, and waits through the others.
import { stackHead, thrownLine } from '../diagnostics/stack-head.ts'
import { Fault } from '../fault.ts'
import { isOutage } from '../messaging/outage.ts'
import { describeThrown } from '../thrown.ts'
import type { Directive } from '../supervision.ts'

export type FailureKind = 'refusal' | 'outage' | 'bug'

/** Troupe's own faults that say that the app's code is wrong, or does not fit what another release has stored. */
const bugCodes: ReadonlySet<string> = new Set([
  'actor-volatile',
  'ask-after-change',
  'ask-cycle',
  'behaviour-unknown',
  'definition-invalid',
  'definition-unknown',
  'durable-unnamed',
  'entity-invalid',
  'event-failed',
  'event-unknown',
  'events-invalid',
  'handler-failed',
  'handler-over',
  'handler-read-only',
  'index-incomplete',
  'index-unknown',
  'key-invalid',
  'message-unknown',
  'metadata-invalid',
  'name-invalid',
  'payload-refused',
  'payload-too-large',
  'payload-unencodable',
  'query-invalid',
  'query-too-large',
  'ref-invalid',
  'reply-misused',
  'self-expired',
  'sender-volatile',
  'spawn-gated',
  'stash-misused',
  'stream-misused',
  'timeout-invalid',
  'timer-invalid',
  'timers-full',
  'transaction-invalid',
  'upgrade-failed',
  'window-invalid',
])

const commonCodes =
  /^(key|name|transaction|query|entity|metadata|window|timer)-invalid$|^(message|event)-unknown$|^(query|payload)-too-large$|^upgrade-failed$/

/** @param directive what the actor's supervision does with this error */
export function failureKind(error: unknown, directive: Directive): FailureKind {
  const code = Fault.is(error) ? error.code : ''
  if (code.startsWith('journal-')) return 'outage'
  if (directive !== 'resume' || (Fault.is(error) && hasBugCode(error))) return 'bug'
  return isOutage(error) ? 'outage' : 'refusal'
}

/** Whether the answer to an ask reports a bug. A handler may also refuse an ask with a plain Error. */
export function reportsBug(fault: Fault): boolean {
  return fault.code === 'handler-failed' ? fault.details?.['isBug'] === true : hasBugCode(fault)
}

/** An app may well refuse a name or a transaction with the same code as Troupe does. Troupe's faults begin alike, and have a hint. */
function hasBugCode({ code, message, hint, details }: Fault): boolean {
  if (code === 'key-reused') return details?.['isBug'] === true
  return bugCodes.has(code) && (!commonCodes.test(code) || (message.startsWith('Cannot ') && hint !== ''))
}

/** What a handler's caller gets for a thrown value. For a bug, its details have `isBug` and the `line`. */
export function handlerFault(error: unknown, name: string, path: string): Fault {
  const attempt = `Cannot handle "${name}" in "${path}"`
  return Fault.wrap(
    error,
    'handler-failed',
    attempt,
    isBug(error) ? { isBug: true, line: thrownLine(error) } : undefined,
  )
}

/** Whether the JavaScript engine threw this for a mistake in the code, as opposed to an error thrown on purpose. */
export function isBug(error: unknown): boolean {
  if (!Error.isError(error) || Fault.is(error)) return false
  if (error.name === 'DataCloneError') return true
  // `fetch` reports a network failure as a TypeError with a cause, which the engine's own errors never have.
  if (error instanceof TypeError) return error.cause === undefined
  if (error instanceof ReferenceError || String(describeThrown(error).code).endsWith('MODULE_NOT_FOUND'))
    return true
  if (!(error instanceof RangeError || error instanceof SyntaxError || error instanceof URIError))
    return false
  // These are also thrown on purpose, and by `JSON.parse` for bad data.
  const [top = ''] = stackHead(error)
  return (
    error.message.includes('call stack') ||
    (/\((<anonymous>\)|node:)/.test(top) && !top.includes('JSON.parse'))
  )
}
