// What a recording says about a failure: the possible causes, and the changes to look at when none explains it.
import { escapeText } from '../../../../runtime/faults/escape.ts'
import { cut, withShortIds } from '../timeline.ts'
import { sidesOf } from './assertion.ts'
import {
  computedValueOf,
  idleMessageLines,
  lastChangeLines,
  lastChangesOf,
  lastMessageLines,
  subjectHistoryOf,
} from './changes/last-changes.ts'
import { codeAt } from './source-lines.ts'
import { suspicionsOf } from './suspicions.ts'
import { wrongChangeOf, wrongChangeText } from './changes/wrong-change.ts'
import type { Suspicion, TimeText } from './causes/suspicion.ts'
import type { Focus } from './focus.ts'
import type { Handled, Recording } from './recording.ts'

/** The report lists no changes beside a cause of this weight that lies on the path to the subject. */
const explainingWeight = 2.5
const differencesShown = 3
const entitiesShown = 3
const suspicionsShown = 3
/** Of a call that goes through helpers. */
const linesQuoted = 2

export interface Findings {
  readonly suspicions: readonly Suspicion[]
  /** Those for the first screen. Beside a cause that concerns the failure, the others would mostly accuse correct lines. */
  readonly shown: readonly Suspicion[]
  readonly wrongChange: Handled | undefined
  /** The messages that have changed the subject. */
  readonly changes: readonly Handled[]
  /** What the assertion has compared, and where that was read. */
  readonly compared: readonly string[]
  /** The wrong change, if no cause explains the failure. */
  readonly accusation: readonly string[]
  /** The lines that follow the failure. */
  readonly pointers: readonly string[]
}

export const noFindings: Findings = {
  suspicions: [],
  shown: [],
  wrongChange: undefined,
  changes: [],
  compared: [],
  accusation: [],
  pointers: [],
}

export function findingsOf(recording: Recording, focus: Focus, time: TimeText): Findings {
  const suspicions = suspicionsOf(recording, focus, time)
  const first = suspicions.slice(0, 1).find(({ relevance }) => relevance !== 'unknown')
  const own = wrongChangeOf(recording, focus, undefined)
  // Evidence in a change itself outweighs a lesser or distant cause. Any other change may be the result of that cause.
  const isOutweighed = own?.isSelfEvident === true && first?.relevance === 'upstream'
  const explanation =
    first !== undefined && first.weight >= explainingWeight && !isOutweighed ? first : undefined
  const change = explanation === undefined ? own : wrongChangeOf(recording, focus, explanation)
  const isSelfEvident = change?.isSelfEvident === true
  const wrong = explanation === undefined && first !== undefined && !isSelfEvident ? undefined : change
  const changes = subjectHistoryOf(recording, focus)
  const found = {
    suspicions,
    shown: isSelfEvident ? [] : suspicions.slice(0, first === undefined ? suspicionsShown : 1),
    wrongChange: wrong?.handled,
    changes,
    compared: [...comparedLines(recording), ...subjectLines(focus)].map((line) => cut(line, 300)),
  }
  if (explanation !== undefined) return { ...found, accusation: [], pointers: [] }
  const computed = computedValueOf(focus, time)
  const accusation = [
    ...(wrong ? [wrongChangeText(wrong, time), `  ${wrong.reason}.`, ...quoted(wrong.place)] : []),
    ...(computed ? [computed.text, ...quoted(computed.place)] : []),
  ]
  const path = [
    ...lastChangesOf(changes, focus).flatMap((one) => lastChangeLines(one, recording, focus, time)),
    ...lastMessageLines(recording, focus, time),
    ...idleMessageLines(recording, focus, time),
  ]
  // Beside an accusation, these would look like further suspects. The timeline has them too.
  const isShown = (wrong ?? first) === undefined && path.length > 0
  const pointers = isShown
    ? ['no wrong change was found; these lines are on the path to the failure:', ...path]
    : []
  return { ...found, accusation: fitted(accusation), pointers: fitted(pointers) }
}

function fitted(lines: readonly string[]): string[] {
  return lines.map((line) => cut(withShortIds(line), 300))
}

/** What the assertion has compared, if its message leaves that out. */
function comparedLines({ failure }: Recording): string[] {
  if (failure?.printed === undefined) return []
  const differences = sidesOf(failure.differences).flatMap(({ field, extra, missing }) => {
    if (!field.includes('[]'))
      return `${field || 'value'}: expected ${missing[0] ?? 'none'}, found ${extra[0] ?? 'none'}`
    const list = field === '[]' ? '' : ` in ${field.replace(/\[]$/, '')}`
    return Object.entries({ extra, missing }).flatMap(([side, values]) =>
      values.length === 0 ? [] : `${side}${list}: ${values.join(', ')}`,
    )
  })
  const { expected, actual } = failure.printed
  return [`expected: ${expected}`, `found: ${actual}`, ...differences.slice(0, differencesShown)]
}

function subjectLines({ subject: { entities, fields, isCertain } }: Focus): string[] {
  if (!isCertain) return []
  const more = entities.size > entitiesShown ? ` and ${entities.size - entitiesShown} more` : ''
  const names = fields.size === 0 ? '' : `${[...fields].join(', ').replaceAll(/\[](?!\.)/g, '')} of `
  return [`probably read from: ${names}${[...entities].slice(0, entitiesShown).join(', ')}${more}`]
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
