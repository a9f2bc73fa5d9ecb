// Remembers whether a fault's text is an app's own or quotes a bug. Only the thread that made the fault can tell, so its
// record carries a mark wherever the wording alone would mislead. `bug-text.ts` reads the wording of unmarked faults.
import { describeThrown } from './thrown.ts'
import { isBug } from './app-faults.ts'
import { sourceOf } from './fault-source.ts'
import type { FaultLike } from './fault-source.ts'

export type TextMark = 'own' | 'bug'

type Marked = FaultLike & { readonly cause?: unknown; readonly textMark?: unknown }

/** How an error of the engine prints. Faults quote each other, as `entity-cooling` does, and only the text survives that. */
export const engineError: RegExp = /\b(TypeError|ReferenceError|DataCloneError): /
/** Apps also throw these on purpose. Only their stack tells, and it stays on the thread that threw. */
export const ambiguousError: RegExp = /\b(RangeError|SyntaxError|URIError): /
/** Troupe's own texts for these name entities, or the keys of a state. */
export const quotingCodes: ReadonlySet<string> = new Set([
  'workflow-broken',
  'index-incomplete',
  'payload-unencodable',
])

/** Has the faults that were wrapped or rebuilt, since no app has written their text here. */
const marks = new WeakMap<Marked, TextMark | undefined>()

export function isTextMark(value: unknown): value is TextMark {
  return value === 'own' || value === 'bug'
}

export function setTextMark<F extends Marked>(fault: F, mark: TextMark | undefined): F {
  marks.set(fault, mark)
  return fault
}

export function textMarkOf(fault: Marked): TextMark | undefined {
  if (!(fault instanceof Error)) return isTextMark(fault.textMark) ? fault.textMark : undefined
  if (marks.has(fault)) return marks.get(fault)
  const { code, message, cause } = fault
  const isOfApp = sourceOf(fault) !== 'troupe'
  if (quotesCause(fault)) {
    if (isFaultLike(cause) && textMarkOf(cause) === 'bug') return 'bug'
    if (isOfApp && (isFaultLike(cause) ? reportsEngineError(cause) : isBug(cause))) return 'bug'
  }
  return isOfApp && (mayQuoteBug(message) || quotingCodes.has(code)) ? 'own' : undefined
}

/** For a text that has lost its fault. */
export function mayQuoteBug(text: string): boolean {
  return engineError.test(text) || ambiguousError.test(text)
}

function quotesCause({ message, hint, details, cause }: Marked): boolean {
  const quoted = cause instanceof Error ? describeThrown(cause).message : ''
  if (quoted === '') return false
  // Details are escaped and cut like a described error, and the message is not.
  const forms = [quoted, (cause as Error).message].map((text) => JSON.stringify(text).slice(1, -1))
  const shown = JSON.stringify([message, hint, details])
  return forms.some((form) => shown.includes(form))
}

function isFaultLike(value: unknown): value is Error & Marked {
  return value instanceof Error && 'code' in value && 'outcome' in value
}

function reportsEngineError(fault: Error & Marked): boolean {
  if (fault.details?.['isBug'] === true) return true
  return textMarkOf(fault) !== 'own' && (engineError.test(fault.message) || quotingCodes.has(fault.code))
}
