// Finds the lines that last changed the state that a failure is about.
import { changesText } from './fields.ts'
import { carries } from './focus.ts'
import { changeCauseText, senderText, tookEffect } from './recording.ts'
import type { TimeText } from './causes/suspicion.ts'
import type { Change } from './fields.ts'
import type { Focus } from './focus.ts'
import type { Handled, Recording } from './recording.ts'

const changesShown = 3

/** The last change by each handler and sending line. Those of the named values and fields come first. */
export function lastChangesOf({ handled }: Recording, focus: Focus): Handled[] {
  const changes = handled.filter(tookEffect)
  // An assertion of a bare number names no field, but the entity that the check has read it from does.
  const ofSource = changes.filter(({ to }) => to === focus.source?.to).flatMap((one) => one.changes)
  const sourceChanges = new Set(ofSource)
  const lastValues = new Map(ofSource.map(({ field, after }) => [field, after ?? '']))
  const isAsserted = (change: Change): boolean =>
    sourceChanges.has(change) && focus.actual.has(lastValues.get(change.field) ?? '')
  const isOfField = (one: Handled): boolean =>
    one.changes.some((change) => isNamed(change, focus) || isAsserted(change))
  const fitOf = (one: Handled): number =>
    4 * Number(carries(focus, one)) + 2 * Number(focus.subjects.has(one.to)) + Number(isOfField(one))
  // If the failed field is known, a change of another field would look like a suspect.
  const ofField = changes.filter(
    (one) => (focus.subjects.has(one.to) || one.to === focus.source?.to) && isOfField(one),
  )
  const near = ofField.length > 0 ? ofField : changes.filter((one) => fitOf(one) > 0)
  const ranked = (near.length > 0 ? near : changes.filter(({ to }) => focus.actors.has(to)))
    .toReversed()
    .toSorted((a, b) => fitOf(b) - fitOf(a))
  const byLine = Map.groupBy(
    ranked,
    (one) => `${one.name} ${mainChangesOf(one, focus)[0]?.place ?? one.place} ${one.sent?.place}`,
  )
  return [...byLine.values()].flatMap((own) => own.slice(0, 1)).slice(0, changesShown)
}

export function lastChangeText(one: Handled, focus: Focus, time: TimeText): string {
  const changes = mainChangesOf(one, focus)
  const place = changes[0]?.place ?? one.place
  const hasOtherLines = changes.some((change) => change.place !== changes[0]?.place)
  return `last change: ${place === undefined ? '' : `${place}: `}${changeCauseText(one)} at ${time(one.atMs)}${senderText(one)}: ${changesText(changes, 2, hasOtherLines)}`
}

/** The handler that has returned the failed assertion's value, if the state did not have that value. */
export function computedValueText({ source, actual }: Focus, time: TimeText): string | undefined {
  const value = actual.values().find((one) => source?.replyValues.get(one) === 'computed')
  if (source === undefined || value === undefined || source.changes.some(({ after }) => after === value))
    return undefined
  return `computed: ${source.place === undefined ? '' : `${source.place}: `}${changeCauseText(source)} at ${time(source.atMs)} returned ${value}, which is not in its state`
}

/** Those of the fields and values that the failure names come first. */
function mainChangesOf({ changes }: Handled, focus: Focus): Change[] {
  const fitOf = (change: Change): number =>
    Number(isNamed(change, focus)) + Number(focus.actual.has(change.after ?? ''))
  return changes.toSorted((a, b) => fitOf(b) - fitOf(a))
}

function isNamed({ field }: Change, { fields }: Focus): boolean {
  return field.split(/\W+/).some((part) => fields.has(part))
}
