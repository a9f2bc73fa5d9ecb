// Makes a refusal of an app's fault that only looks like an outage, such as a shop's `offer-expired`.
import { escapeText } from '../faults/escape.ts'
import { declaredKindOf, hasTrait } from '../faults/declaration.ts'
import { Fault } from '../faults/fault-class.ts'
import { setSource, sourceOf } from '../faults/fault-source.ts'
import type { Host } from '../cell/cell.ts'

/** Bounds the memory if an app puts values into its codes. */
const warnedCodesLimit = 100
const warnedCodes = new WeakMap<Host, Set<string>>()

/** Call it where an app's code has thrown, before anything reads the kind. The decision travels with the fault. */
export function classifyAppFault(error: unknown, host: Host, path: string): void {
  if (!isUndeclaredAppFault(error)) return
  if (declaredKindOf(error) !== 'outage' && !hasTrait(error, 'journal')) return
  setSource(error, 'app-refusal')
  if (error.details?.['isTransient'] !== false) warnOnce(error.code, host, path)
}

/** Makes an app's fault a refusal, unless the app has declared an outage. */
export function asRefusal<E>(error: E): E | Fault {
  return isUndeclaredAppFault(error) ? setSource(Fault.from(error.toJSON()), 'app-refusal') : error
}

function isUndeclaredAppFault(error: unknown): error is Fault {
  return (
    Fault.is(error) &&
    sourceOf(error) === 'app' &&
    error.outcome === 'known' &&
    error.details?.['isTransient'] !== true
  )
}

function warnOnce(code: string, host: Host, path: string): void {
  const warned = warnedCodes.get(host) ?? new Set<string>()
  if (warned.has(code) || warned.size >= warnedCodesLimit) return
  warnedCodes.set(host, warned.add(code))
  const message =
    `The app's fault "${escapeText(code, 100)}" has the code of an outage, but it is a refusal, so the work is not retried. ` +
    'Set details.isTransient to true for retries, or to false.'
  host.events.log('warn', { path }, message)
}
