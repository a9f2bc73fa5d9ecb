// What a recording says about a failure: the possible causes, and the changes to look at when none explains it.
import { escapeText } from '../../../../runtime/faults/escape.ts'
import { cut } from '../timeline.ts'
import { changesText } from './fields.ts'
import { mentions } from './focus.ts'
import { computedValueText, lastChangesOf, lastChangeText } from './last-changes.ts'
import { codeAt } from './source-lines.ts'
import { suspicionsOf } from './suspicions.ts'
import { wrongChangeOf, wrongChangeText } from './wrong-change.ts'
import type { Suspicion, TimeText } from './causes/suspicion.ts'
import type { Focus } from './focus.ts'
import type { Handled, Recording } from './recording.ts'

/** Of a first cause that concerns the failure. */
const weights = {
  /** The report lists no changes beside it. */
  explaining: 2.5,
  /** The report blames no change that may be its result. */
  plausible: 1.5,
}
const suspicionsShown = 3
/** Of a call that goes through helpers. */
const linesQuoted = 2

export interface Findings {
  readonly suspicions: readonly Suspicion[]
  /** Those for the first screen. Beside a cause that concerns the failure, the others would mostly accuse correct lines. */
  readonly shown: readonly Suspicion[]
  readonly wrongChange: Handled | undefined
  readonly lastChanges: readonly Handled[]
  /** The lines that follow the failure. */
  readonly pointers: readonly string[]
}

export const noFindings: Findings = {
  suspicions: [],
  shown: [],
  wrongChange: undefined,
  lastChanges: [],
  pointers: [],
}

export function findingsOf(recording: Recording, focus: Focus, time: TimeText): Findings {
  const suspicions = suspicionsOf(recording, focus, time)
  const concerning = suspicions
    .slice(0, 1)
    .find(({ actors, text }) => mentions(focus, text) || actors.some((one) => focus.subjects.has(one)))
  const weight = concerning?.weight ?? 0
  const explanation = weight >= weights.explaining ? concerning : undefined
  const change = wrongChangeOf(recording, focus, explanation)
  const mayBeResult =
    explanation === undefined && weight >= weights.plausible && change?.isSelfEvident !== true
  const wrong = mayBeResult ? undefined : change
  const compared = comparedLines(recording, focus).map((line) => cut(line, 300))
  const shown = suspicions.slice(0, weight >= weights.plausible ? 1 : suspicionsShown)
  const found = {
    suspicions,
    shown,
    wrongChange: wrong?.handled,
    lastChanges: lastChangesOf(recording, focus),
  }
  if (explanation !== undefined) return { ...found, pointers: compared }
  const computed = computedValueText(focus, time)
  const pointers = [
    ...(wrong ? [wrongChangeText(wrong, time), `  ${wrong.reason}.`, ...quoted(wrong.place)] : []),
    ...(computed === undefined ? [] : [computed, ...quoted(focus.source?.place)]),
    ...found.lastChanges
      .filter((one) => one !== wrong?.handled)
      .map((one) => lastChangeText(one, focus, time)),
  ]
  return { ...found, pointers: [...compared, ...pointers.map((line) => cut(line, 300))] }
}

/** What the assertion has compared, if its message leaves that out. */
function comparedLines({ failure }: Recording, { actual, expected }: Focus): string[] {
  if (failure?.isTerse !== true || failure.differences.every(({ field }) => field === '')) return []
  const { differences } = failure
  const only = { extra: actual.difference(expected), missing: expected.difference(actual) }
  const items = Object.entries(only).flatMap(([side, values]) =>
    values.size === 0 ? [] : `${side}: ${[...values].join(', ')}`,
  )
  const isOfList = differences.every(({ field }) => field.endsWith(']'))
  return isOfList && items.length > 0 ? items : [`expected → found: ${changesText(differences, 3)}`]
}

/** Only the first cause is followed by its code. */
export function suspicionLines({ place, text, advice }: Suspicion, index: number): string[] {
  return [
    escapeText(`possible cause: ${place === undefined ? '' : `${place}: `}${text}`, 600),
    `  ${escapeText(advice, 300)}`,
    ...(index === 0 ? quoted(place) : []),
  ]
}

function quoted(place: string = ''): string[] {
  return codeAt(place)
    .slice(0, linesQuoted)
    .map((code) => `  > ${code}`)
}
