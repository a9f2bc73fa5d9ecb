// What a recording says about a failure: the possible causes, and the changes to look at when none explains it.
import { escapeText } from '../../../../runtime/faults/escape.ts'
import { mentions } from './focus.ts'
import { computedValueText, lastChangesOf, lastChangeText } from './last-changes.ts'
import { codeAt } from './source-lines.ts'
import { suspicionsOf } from './suspicions.ts'
import { wrongChangeOf, wrongChangeText } from './wrong-change.ts'
import type { Suspicion, TimeText } from './causes/suspicion.ts'
import type { Focus } from './focus.ts'
import type { Handled, Recording } from './recording.ts'

/** Unless the first cause has this weight and concerns the failure, the report also lists the changes of what has failed. */
const explainingWeight = 2.5
/** Of a call that goes through helpers. */
const linesQuoted = 2

export interface Findings {
  readonly suspicions: readonly Suspicion[]
  readonly wrongChange: Handled | undefined
  readonly lastChanges: readonly Handled[]
  /** The lines that follow the failure. */
  readonly pointers: readonly string[]
}

export const noFindings: Findings = { suspicions: [], wrongChange: undefined, lastChanges: [], pointers: [] }

export function findingsOf(recording: Recording, focus: Focus, time: TimeText): Findings {
  const suspicions = suspicionsOf(recording, focus, time)
  const explains = ({ weight, actors, text }: Suspicion): boolean =>
    weight >= explainingWeight && (mentions(focus, text) || actors.some((one) => focus.subjects.has(one)))
  const explanation = suspicions.slice(0, 1).find(explains)
  const wrong = wrongChangeOf(recording, focus, explanation)
  const found = { suspicions, wrongChange: wrong?.handled, lastChanges: lastChangesOf(recording, focus) }
  if (explanation !== undefined) return { ...found, pointers: [] }
  const computed = computedValueText(focus, time)
  const pointers = [
    ...(wrong ? [wrongChangeText(wrong, time), `  ${wrong.reason}.`, ...quoted(wrong.place)] : []),
    ...(computed === undefined ? [] : [computed, ...quoted(focus.source?.place)]),
    ...found.lastChanges
      .filter((one) => one !== wrong?.handled)
      .map((one) => lastChangeText(one, focus, time)),
  ]
  return { ...found, pointers: pointers.map((line) => escapeText(line, 300)) }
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
