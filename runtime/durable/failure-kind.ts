// Decides whether a failure is a refusal, an outage or a bug. Stored work ends with a refusal, and waits through the others.
import { stackHead, thrownLine } from '../diagnostics/stack-head.ts'
import { Fault } from '../fault.ts'
import { isOutage } from '../messaging/outage.ts'
import { describeThrown } from '../thrown.ts'
import type { Directive } from '../supervision.ts'

export type FailureKind = 'refusal' | 'outage' | 'bug'

/** Troupe's own faults that say that the app's code is wrong, or does not fit what another release has stored. */
const bugCodes: ReadonlySet<string> = new Set([
  'ask-after-change',
  'ask-cycle',
  'event-failed',
  'event-unknown',
  'events-invalid',
  'handler-failed',
  'handler-over',
  'handler-read-only',
  'message-unknown',
  'name-invalid',
  'payload-refused',
  'payload-too-large',
  'payload-unencodable',
  'query-invalid',
  'timer-invalid',
  'transaction-invalid',
])

/** @param directive what the actor's supervision does with this error */
export function failureKind(error: unknown, directive: Directive): FailureKind {
  const code = Fault.is(error) ? error.code : ''
  if (code.startsWith('journal-')) return 'outage'
  if (directive !== 'resume' || bugCodes.has(code)) return 'bug'
  return isOutage(error) ? 'outage' : 'refusal'
}

/** Whether the answer to an ask reports a bug. A handler may also refuse an ask with a plain Error. */
export function reportsBug({ code, details }: Fault): boolean {
  return code === 'handler-failed' ? details?.['isBug'] === true : bugCodes.has(code)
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
  // `fetch` reports a network failure as a TypeError with a cause, which the engine's own errors never have.
  if (error instanceof TypeError) return error.cause === undefined
  if (error instanceof ReferenceError || String(describeThrown(error).code).endsWith('MODULE_NOT_FOUND'))
    return true
  if (!(error instanceof RangeError || error instanceof SyntaxError)) return false
  // These are also thrown on purpose, and by `JSON.parse` for bad data.
  const [top = ''] = stackHead(error)
  return (
    error.message.includes('call stack') ||
    (/\((<anonymous>\)|node:)/.test(top) && !top.includes('JSON.parse'))
  )
}
