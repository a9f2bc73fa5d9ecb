// Finds the lines that last changed the state that a failure is about.
import { changesText } from './fields.ts'
import { carries } from './focus.ts'
import { messageText, tookEffect } from './recording.ts'
import type { TimeText } from './causes/suspicion.ts'
import type { Focus } from './focus.ts'
import type { Handled, Recording } from './recording.ts'

const changesShown = 3

/** The last change by each handler and sending line. Those of the named values and fields come first. */
export function lastChangesOf({ handled }: Recording, focus: Focus): Handled[] {
  const changes = handled.filter(tookEffect)
  const fitOf = (one: Handled): number =>
    4 * Number(carries(focus, one)) +
    2 * Number(focus.subjects.has(one.to)) +
    Number(one.changes.some(({ field }) => field.split(/\W+/).some((part) => focus.fields.has(part))))
  const near = changes.filter((one) => fitOf(one) > 0)
  const ranked = (near.length > 0 ? near : changes.filter(({ to }) => focus.actors.has(to)))
    .toReversed()
    .toSorted((a, b) => fitOf(b) - fitOf(a))
  const byLine = Map.groupBy(ranked, ({ name, place, sent }) => `${name} ${place} ${sent?.place}`)
  return [...byLine.values()].flatMap((own) => own.slice(0, 1)).slice(0, changesShown)
}

export function lastChangeText(one: Handled, time: TimeText): string {
  const sender = one.sent?.place === undefined || one.sent.isFromTest ? '' : `, sent at ${one.sent.place}`
  return `last change: ${one.place === undefined ? '' : `${one.place}: `}${messageText(one)} in ${one.to} at ${time(one.atMs)}${sender}: ${changesText(one.changes, 2)}`
}
