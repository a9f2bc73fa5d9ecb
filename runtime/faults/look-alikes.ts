// Applies the compatibility to an app's fault that only looks like an outage, such as a shop's `offer-expired`.
import { behaviourOf } from '../compatibility.ts'
import { escapeText } from './escape.ts'
import { declaredKindOf, hasTrait } from './declaration.ts'
import { Fault } from './fault-class.ts'
import { setSource, sourceOf } from './fault-source.ts'
import { setTextMark, textMarkOf } from './text-mark.ts'
import type { Host } from '../cell.ts'

/** Bounds the memory if an app puts values into its codes. */
const warnedCodesLimit = 100
const warnedCodes = new WeakMap<Host, Set<string>>()

/** Call it where an app's code has thrown, before anything reads the kind. The decision travels with the fault. */
export function classifyAppFault(error: unknown, host: Host, path: string): void {
  if (Fault.is(error) && behaviourOf(host).hidesFaultsByWording && textMarkOf(error) === 'own')
    setTextMark(error, undefined)
  if (!isUndeclaredAppFault(error)) return
  if (declaredKindOf(error) !== 'outage' && !hasTrait(error, 'journal')) return
  if (behaviourOf(host).appsDeclareOutages) setSource(error, 'app-refusal')
  else if (error.details?.['isTransient'] !== false) warnOnce(error.code, host, path)
}

/** Makes an app's fault a refusal with any compatibility, unless the app has declared an outage. */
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
    `The app's fault "${escapeText(code, 100)}" has the code of an outage, so Troupe retries the work instead of ending it. ` +
    'Set details.isTransient to true or false. With compatibility "0.5", the fault is a refusal.'
  host.events.emit('log', { path }, { level: 'warn', message })
}
