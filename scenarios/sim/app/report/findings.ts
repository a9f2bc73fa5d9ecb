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
  const change = wrongChangeOf(recording, focus, explanation)
  // The write that has stored a value is innocent if a cause says why that value was never removed.
  const isLeftOver =
    change?.isAddition === true && suspicions.slice(0, 1).some(({ text }) => mentions(focus, text))
  const wrong = isLeftOver ? undefined : change
  const compared = comparedLines(recording, focus).map((line) => cut(line, 300))
  const found = { suspicions, wrongChange: wrong?.handled, lastChanges: lastChangesOf(recording, focus) }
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
  const only = { found: actual.difference(expected), expected: expected.difference(actual) }
  const lines = Object.entries(only).flatMap(([side, values]) =>
    values.size === 0 ? [] : `only ${side}: ${[...values].join(', ')}`,
  )
  return lines.length > 0 ? lines : [`expected → found: ${changesText(failure.differences, 3)}`]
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
