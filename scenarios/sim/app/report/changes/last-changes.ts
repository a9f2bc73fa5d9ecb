// Finds the lines that last changed the subject of a failure, and where their values have come from.
import { changesText, stepOf } from '../fields.ts'
import { carries, isId } from '../focus.ts'
import { changeCauseText, senderText, tookEffect } from '../recording.ts'
import { commonValues, isOfSubject } from '../subject.ts'
import { trailOf } from './items.ts'
import { has } from './writes.ts'
import type { TimeText } from '../causes/suspicion.ts'
import type { Change } from '../fields.ts'
import type { Focus } from '../focus.ts'
import type { Handled, Recording } from '../recording.ts'

const changesShown = 3

/**
 * The messages that have changed the subject, or have stored or removed one of its wrong ids anywhere.
 * If the failure has no subject, those that carry a value that it names.
 */
export function subjectHistoryOf({ handled }: Recording, focus: Focus): Handled[] {
  const changes = handled.filter(tookEffect)
  if (focus.subject.entities.size === 0) return changes.filter((one) => carries(focus, one))
  const trails = new Set(wrongIdsOf(focus).flatMap((id) => trailOf(id, changes)))
  return changes.filter((one) => subjectChangesOf(one, focus).length > 0 || trails.has(one))
}

/** Where the first missing or surplus id was last seen. */
export function lastMessageLines({ handled }: Recording, focus: Focus, time: TimeText): string[] {
  const [id] = wrongIdsOf(focus)
  const last = id === undefined ? undefined : trailOf(id, handled).at(-1)
  return last === undefined ? [] : [`last message with ${id}: ${lineOf(last, last.changes, time)}`]
}

/** The last message that the app has sent to the subject, and that has done nothing. */
export function idleMessageLines({ handled, sent }: Recording, { subject }: Focus, time: TimeText): string[] {
  const senders = new Set(sent.map(({ parent }) => parent))
  const idle = handled.findLast(
    (one) =>
      subject.entities.has(one.to) && one.sent?.isFromTest === false && isIdle(one) && !senders.has(one),
  )
  return idle === undefined ? [] : [`without effect: ${lineOf(idle, [], time)}`]
}

export function isIdle({ outcome, changes, reply }: Handled): boolean {
  return outcome === 'returned' && changes.length === 0 && reply === ''
}

function wrongIdsOf({ found, missing }: Focus): string[] {
  return [...missing, ...found].filter(isId).slice(0, changesShown)
}

/** The last change by each handler and sending line. Those with a value that the failure names come first. */
export function lastChangesOf(history: readonly Handled[], focus: Focus): Handled[] {
  const { entities } = focus.subject
  const ranked = history
    .filter(({ to }) => entities.size === 0 || entities.has(to))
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
  return [`last change: ${lineOf(one, changes, time)}`, ...originLines(one, changes, recording, focus, time)]
}

function lineOf(by: Handled, changes: readonly Change[], time: TimeText): string {
  const place = changes[0]?.place ?? by.place
  const hasOtherLines = changes.some((change) => change.place !== changes[0]?.place)
  return `${place === undefined ? '' : `${place}: `}${changeCauseText(by)} at ${time(by.atMs)}${senderText(by)}: ${changesText(changes, 2, hasOtherLines) || 'no change'}`
}

/** Where the sender has got a number or a wrong text that has gone into a change: from its state, or by computing it. */
function originLines(
  { sent, payload }: Handled,
  changes: readonly Change[],
  { handled }: Recording,
  { found }: Focus,
  time: TimeText,
): string[] {
  if (sent === undefined || sent.isFromTest) return []
  const { parent, place } = sent
  const applied = new Set(changes.flatMap((change) => [change.after, String(Math.abs(stepOf(change)))]))
  const numbers = [...payload].filter(([, value]) => Number.isFinite(Number(value)))
  const [field, value] =
    [...numbers, ...[...payload].filter(([, one]) => found.has(one))].find(([, one]) => applied.has(one)) ??
    (changes.some((change) => !Number.isNaN(stepOf(change))) ? (numbers[0] ?? []) : [])
  if (value === undefined) return []
  const origin = handled
    .filter((one) => one.to === parent?.to && one.order <= parent.order && tookEffect(one))
    .flatMap((by) => by.changes.map((change) => ({ by, change })))
    .findLast(({ change }) => change.after === value)
  if (origin !== undefined) return [`  its value comes from ${lineOf(origin.by, [origin.change], time)}`]
  if (place === undefined || applied.has(value) || (parent !== undefined && has(parent, value))) return []
  return [`  its ${field === '' ? 'payload' : field} ${value} comes from ${place}`]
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
