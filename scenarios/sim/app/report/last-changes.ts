// Finds the lines that last changed the subject of a failure, and where their values have come from.
import { typeOf } from './causes/suspicion.ts'
import { changesText, shapeOf, stepOf } from './fields.ts'
import { carries, isId } from './focus.ts'
import { changeCauseText, senderText, tookEffect } from './recording.ts'
import { commonValues, isOfSubject } from './subject.ts'
import type { TimeText } from './causes/suspicion.ts'
import type { Change } from './fields.ts'
import type { Focus } from './focus.ts'
import type { Handled, Recording } from './recording.ts'

const changesShown = 3

/**
 * The messages that have changed the subject, or have stored one of its missing ids in another entity.
 * If the failure has no subject, those that carry a value that it names.
 */
export function subjectHistoryOf({ handled }: Recording, focus: Focus): Handled[] {
  const changes = handled.filter(tookEffect)
  if (focus.subject.entities.size === 0) return changes.filter((one) => carries(focus, one))
  const { entities, fields } = focus.subject
  const types = new Set(Array.from(entities, typeOf))
  const isMissingId = ({ field, after = '' }: Change): boolean =>
    fields.has(shapeOf(field)) && isId(after) && focus.missing.has(after)
  return changes.filter(
    (one) =>
      subjectChangesOf(one, focus).length > 0 || (types.has(typeOf(one.to)) && one.changes.some(isMissingId)),
  )
}

/** The last change by each handler and sending line. Those with a value that the failure names come first. */
export function lastChangesOf(history: readonly Handled[], focus: Focus): Handled[] {
  const ranked = history
    .toReversed()
    .toSorted((a, b) => Number(carries(focus, b)) - Number(carries(focus, a)))
  const byLine = Map.groupBy(
    ranked,
    (one) => `${one.name} ${subjectChangesOf(one, focus)[0]?.place ?? one.place} ${one.sent?.place}`,
  )
  return [...byLine.values()].flatMap((own) => own.slice(0, 1)).slice(0, changesShown)
}

export function lastChangeLines(one: Handled, recording: Recording, focus: Focus, time: TimeText): string[] {
  const own = subjectChangesOf(one, focus)
  const changes = own.length > 0 ? own : one.changes
  const line = (by: Handled, some: readonly Change[]): string => {
    const place = some[0]?.place ?? by.place
    const hasOtherLines = some.some((change) => change.place !== some[0]?.place)
    return `${place === undefined ? '' : `${place}: `}${changeCauseText(by)} at ${time(by.atMs)}${senderText(by)}: ${changesText(some, 2, hasOtherLines)}`
  }
  const origin = originOf(one, changes, recording)
  return [
    `last change: ${line(one, changes)}`,
    ...(origin ? [`  its value comes from ${line(origin.by, [origin.change])}`] : []),
  ]
}

/** The change that has put the value, which a message has passed on, into the state of its sender. */
function originOf(
  { sent, payload }: Handled,
  changes: readonly Change[],
  { handled }: Recording,
): { readonly by: Handled; readonly change: Change } | undefined {
  const { parent } = sent ?? {}
  if (parent === undefined) return undefined
  const applied = new Set(changes.flatMap((change) => [change.after, String(Math.abs(stepOf(change)))]))
  const passed = applied.intersection(new Set(payload.values()))
  return handled
    .filter((one) => one.to === parent.to && one.order <= parent.order && tookEffect(one))
    .flatMap((by) => by.changes.map((change) => ({ by, change })))
    .findLast(({ change }) => passed.has(change.after ?? ''))
}

/** The handler that has returned the failed assertion's value, if the state did not have that value. */
export function computedValueOf(
  { subject, found }: Focus,
  time: TimeText,
): { readonly place: string | undefined; readonly text: string } | undefined {
  const read = subject.reads.at(-1)
  const telling = subject.isCertain ? found : found.difference(commonValues)
  const value = telling.values().find((one) => read?.replyValues.get(one)?.length === 0)
  if (read === undefined || value === undefined || read.changes.some(({ after }) => after === value))
    return undefined
  const { place } = read
  const text = `computed: ${place === undefined ? '' : `${place}: `}${changeCauseText(read)} at ${time(read.atMs)} returned ${value}, which is not in its state`
  return { place, text }
}

function subjectChangesOf({ to, changes }: Handled, { subject }: Focus): Change[] {
  return changes.filter(({ field }) => isOfSubject(subject, to, field))
}
