// Decides whether an app's user may read a fault's text. An error's text can quote secrets or other people's data, so only
// what an app has written into a `Fault` is shown, and Troupe's own faults with the trait `shown`.
//
// Only the thread that made a fault knows who wrote its text. So its record has a mark where the rest would not tell.
import { describeThrown } from './thrown.ts'
import { isBug } from './app-faults.ts'
import { sourceOf } from './fault-source.ts'
import { faultRowOf } from './fault-table.ts'
import type { FaultLike } from './fault-source.ts'

/** `own` is shown, and `bug` is not. */
export type TextMark = 'own' | 'bug'

type Marked = FaultLike & { readonly cause?: unknown; readonly textMark?: unknown }

/** Has the faults that were wrapped or rebuilt, since nobody has written their text here. */
const decisions = new WeakMap<Marked, boolean>()

/** Has the rebuilt faults of an app. With a code that Troupe uses too, only the mark tells them from Troupe's. */
const markedAsOwn = new WeakSet<Marked>()

export function isTextMark(value: unknown): value is TextMark {
  return value === 'own' || value === 'bug'
}

export function setShown<F extends Marked>(fault: F, shown: boolean): F {
  decisions.set(fault, shown)
  return fault
}

/** Gives a rebuilt fault what its record says about the text. */
export function withTextOf<F extends Marked>(fault: F, record: Marked): F {
  if (record.textMark === 'own') markedAsOwn.add(fault)
  return setShown(fault, isShown(record))
}

export function hasAppText(fault: Marked): boolean {
  return sourceOf(fault) !== 'troupe' || markedAsOwn.has(fault)
}

export function isShown(fault: Marked): boolean {
  if (fault.details?.['isBug'] === true) return false
  if (!(fault instanceof Error))
    return isTextMark(fault.textMark) ? fault.textMark === 'own' : isImplied(fault)
  const decided = decisions.get(fault)
  if (decided !== undefined) return decided
  if (!quotesCause(fault)) return hasShownCode(fault)
  const { cause } = fault
  // An app may choose to quote a library's error, but it cannot know what the engine quotes for a bug.
  const mayQuote = isFaultLike(cause) ? isShown(cause) : sourceOf(fault) !== 'troupe' && !isBug(cause)
  return mayQuote && hasShownCode(fault)
}

/** @param record of that fault, without a mark */
export function textMarkOf(fault: Marked, record: Marked): TextMark | undefined {
  const shown = isShown(fault)
  if (shown && hasAppText(fault) && !hasAppText(record)) return 'own'
  if (shown === isShown(record)) return undefined
  return shown ? 'own' : 'bug'
}

function isImplied(record: Marked): boolean {
  return hasShownCode(record) && !quotesCause(record)
}

function hasShownCode(fault: Marked): boolean {
  return sourceOf(fault) !== 'troupe' || faultRowOf(fault.code)?.includes('shown') === true
}

function quotesCause({ message, hint, details, cause }: Marked): boolean {
  const quoted = typeof cause === 'object' ? describeThrown(cause).message : ''
  if (quoted === '') return false
  // Details are escaped and cut like a described error, and the message is not.
  const forms = [quoted, (cause as Error).message].map((text) => JSON.stringify(text).slice(1, -1))
  const shown = JSON.stringify([message, hint, details])
  return forms.some((form) => shown.includes(form))
}

function isFaultLike(value: unknown): value is Error & Marked {
  return value instanceof Error && 'code' in value && 'outcome' in value
}
