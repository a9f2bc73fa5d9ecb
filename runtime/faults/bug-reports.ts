// Publishes the original error of each bug for error trackers: once, and in the thread that has thrown it.
// Browsers load this module too, and have no channel. Some also lack `Error.isError`.
import { isBug } from './app-faults.ts'
import type { FaultCode } from './fault-table.ts'

const channel = (globalThis as Partial<typeof globalThis>).process
  ?.getBuiltinModule?.('node:diagnostics_channel')
  ?.channel('troupe:bug')

/** Where only a `Fault` refuses. A handler may also refuse an ask with a plain error, and a step may fail with one. */
const strictCodes: ReadonlySet<FaultCode> = new Set([
  'command-failed',
  'event-failed',
  'hook-failed',
  'projection-failed',
  'rejection-unhandled',
  'request-failed',
  'start-failed',
  'view-failed',
])

const published = new WeakSet<Error>()
const references = new WeakMap<Error, string>()

let count = 0
let newReference = (): string => `bug-${++count}`

/** A real thread's references must differ from those of all other threads. */
export function setReferenceSource(source: () => string): void {
  newReference = source
}

/** Whether an error that is no fault is a bug, given the code of the fault that wraps it. */
export function isBugAs(error: unknown, code: string): boolean {
  return (
    isBug(error) ||
    (strictCodes.has(code as FaultCode) && Error.isError?.(error) && error.name !== 'AbortError')
  )
}

/** Returns the bug's reference if anything listens. */
export function publishIfBug(error: unknown, code: string): string | undefined {
  return channel?.hasSubscribers === true && isBugAs(error, code) ? publishBug(error, code) : undefined
}

export function publishBug(error: unknown, code: string): string | undefined {
  if (channel?.hasSubscribers !== true || !Error.isError?.(error)) return undefined
  if (!published.has(error)) {
    published.add(error)
    channel.publish({ error, code, reference: referenceOf(error) })
  }
  return references.get(error)
}

/** For an error that only repeats a published bug. */
export function withholdBug(error: unknown): void {
  if (Error.isError?.(error)) published.add(error)
}

/** Identifies a bug in the log, in spans and in reports. */
export function referenceOf(error: Error): string {
  const reference = references.get(error) ?? newReference()
  references.set(error, reference)
  return reference
}

/** The reference of an error or of its cause, if a span or a report has given it one. */
export function knownReference(error: unknown): string | undefined {
  return Error.isError?.(error) ? (references.get(error) ?? references.get(error.cause as Error)) : undefined
}

/** The end of a log line, which lets an operator find the bug that a span or an error tracker names. */
export function referenceNote(error: unknown): string {
  const reference = knownReference(error)
  return reference === undefined ? '' : ` (reference ${reference})`
}
