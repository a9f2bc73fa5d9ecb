// Finds the change that has put a wrong id or text into a failure's subject, or has kept the right one from it.
import { keyOf, typeOf } from '../causes/suspicion.ts'
import { shapeOf } from '../fields.ts'
import { isId } from '../focus.ts'
import { changeCauseText, placeText } from '../recording.ts'
import { byField, has, usual } from './writes.ts'
import type { Change } from '../fields.ts'
import type { Handled } from '../recording.ts'
import type { Write, Writes, WrongChange } from './writes.ts'

/** A line that usually removes the id in its message, and once removes another. */
export function foreignRemoval({ all, own: ofSubject }: Writes): WrongChange | undefined {
  const removals = all.filter(
    (one) => isId(one.change.before ?? '') && gain(one.handled, one.change.before ?? '') < 0,
  )
  for (const writes of Map.groupBy(removals, (one) => `${one.place} ${shapeOf(one.change.field)}`).values()) {
    const own = writes.filter(removesOwnId)
    if (own.length < Math.max(usual.count, writes.length / 2)) continue
    const found = writes.find((one) => !removesOwnId(one) && ofSubject.includes(one))
    const reason = `It has removed an id that is not in its message. Of this line's ${writes.length} removals, ${own.length} take the message's own id`
    if (found !== undefined) return { ...found, isSelfEvident: true, reason }
  }
  return undefined
}

/** A message that would store a missing id, or remove a surplus one, went to another entity, although its sender knew the subject's key. */
export function misdirectedMessage({
  handled,
  focus: { subject, found, missing },
}: Writes): WrongChange | undefined {
  const [path, otherPath] = subject.entities
  if (path === undefined || otherPath !== undefined || !subject.isCertain) return undefined
  const key = `'${keyOf(path)}'`
  const isOfField = ({ field }: Change): boolean => subject.fields.has(shapeOf(field))
  const alike = handled.filter(({ to, isLost }) => typeOf(to) === typeOf(path) && !isLost)
  const strays = alike.flatMap((one) => {
    const { to, name, sent, changes, payload } = one
    if (to === path || sent === undefined || sent.isFromTest) return []
    const change = changes.find((each) => isOfField(each) && missing.has(each.after ?? ''))
    const removes = (other: Handled): boolean =>
      other.name === name && other.changes.some((each) => isOfField(each) && has(other, each.before ?? ''))
    const id = change?.after ?? payload.values().find((value) => found.has(value) && alike.some(removes))
    if (id === undefined || !isId(id) || (change === undefined && changes.some(isOfField))) return []
    const carriers = handled.filter((other) => other.name === name && has(other, id))
    // A line that sends the id to several entities has left one out, or its message was lost.
    if (carriers.length === 0 || carriers.some((other) => other.to !== to)) return []
    // A move rightly tells one entity to add an id, and another to remove it.
    if (
      sent.parent &&
      alike.some((other) => other.to === path && other.sent?.parent === sent.parent && has(other, id))
    )
      return []
    // A sender that has failed to store the key has made its mistake earlier.
    const earlier = handled.filter(
      (other) => other.to === sent.from && other.order < sent.order && !other.isLost,
    )
    const knowsKey =
      sent.command?.command.includes(key) ??
      (has(sent.parent ?? earlier[0] ?? one, key) ||
        earlier.reduce((sum, other) => sum + gain(other, key), 0) > 0)
    const reason = `This message would have ${change ? 'added' : 'removed'} ${id} as the check expects, if it had gone to ${path}`
    return knowsKey ? { handled: one, change, place: sent.place, reason } : []
  })
  return new Set(strays.map(({ place }) => place)).size === 1 ? strays[0] : undefined
}

/** The subject had the expected text, and another has replaced it. */
export function overwrittenValue({ own, sent, focus: { found, missing } }: Writes): WrongChange | undefined {
  for (const writes of byField(own)) {
    const [earlier, last] = [writes.at(-2), writes.at(-1)]
    if (last === undefined) continue
    const { field, before = '', after = '' } = last.change
    if (field.endsWith(']') || !isText(after) || !found.has(after) || !missing.has(before)) continue
    const origin =
      earlier && `, which ${changeCauseText(earlier.handled)}${placeText(earlier.place)} had stored`
    const reason = `The check expects ${before}${origin ?? ''}`
    const { timer, to } = last.handled
    if (timer === undefined) return { ...last, reason }
    // No message has changed the field while the timer was waiting, so it should not have been due.
    if (earlier === undefined || timer.parent === earlier.handled || timer.order > earlier.handled.order)
      return { ...last, place: timer.place, reason }
    const cancel = sent.find(
      (one) => one.kind === 'cancel' && typeOf(one.to) === typeOf(to) && one.key === timer.key,
    )
    if (cancel === undefined) return { ...last, reason }
    // The app cancels this timer elsewhere, so the timer's handler relies on that.
    return {
      handled: earlier.handled,
      change: undefined,
      place: earlier.handled.place,
      reason: `It has not cancelled the timer "${timer.key}"${placeText(timer.place)}, as other code does${placeText(cancel.place)}. The timer has then replaced the expected ${before} with ${after}${placeText(last.place)}`,
    }
  }
  return undefined
}

/** The trail of a missing item ends at a message that has removed it, and was about other items. */
export function droppedItem({ all, own, handled, sent, focus }: Writes): WrongChange | undefined {
  for (const value of focus.missing.values().filter(isText)) {
    const ofSubject = own.findLast((one) => touches(one, value) && gain(one.handled, value) !== 0)
    const end = isId(value) ? trailOf(value, handled).at(-1) : undefined
    const last = ofSubject ?? all.find((one) => one.handled === end && touches(one, value))
    if (last?.change.before !== value || gain(last.handled, value) >= 0 || has(last.handled, value)) continue
    const messages = [last.handled, ...sent.filter(({ parent }) => parent === last.handled)]
    const isToldOf = (id = ''): boolean => isId(id) && messages.some((one) => has(one, id))
    if (isToldOf(value) || last.handled.replyValues.has(value)) continue
    const told = all.filter(
      (one) =>
        one.handled === last.handled &&
        isToldOf(one.change.before) &&
        gain(one.handled, one.change.before) < 0,
    )
    const named = last.handled.payload.values().filter(isId).toArray()
    // The other ids of a removed item rightly go with it, and so does the oldest item of a list that has grown.
    const isWrong =
      told.length > 0
        ? told.some((one) => listOf(one) === listOf(last))
        : named.length > 0 && (last === ofSubject || named.every((id) => gain(last.handled, id) === 0))
    const feedsSubject =
      last === ofSubject ||
      all.some((one) => listOf(one) === listOf(last) && focus.all.has(one.change.after ?? ''))
    if (isWrong && feedsSubject)
      return { ...last, reason: `It has removed ${value}, which the check expects` }
  }
  return undefined
}

/** An id occurs twice, because a handler has passed it on from a list, and has left it there. */
export function keptItem({
  all,
  sent,
  focus: { found, expected, subject },
}: Writes): WrongChange | undefined {
  for (const value of found.intersection(expected).values().filter(isId)) {
    const holders = all.filter(({ change }) => change.after === value && change.field.includes('['))
    const passing = sent
      .filter((one) => has(one, value))
      .flatMap(({ parent }) =>
        parent?.isLost === false && !has(parent, value) && gain(parent, value) === 0 ? parent : [],
      )
    const [first, ...later] = new Set(
      passing.filter(({ to }) => holders.some((one) => one.handled.to === to)),
    )
    if (first === undefined) continue
    const isRepeated = later.some(({ to, name }) => to === first.to && name === first.name)
    if (!isRepeated && !subject.entities.has(first.to)) continue
    const field = shapeOf(holders.find((one) => one.handled.to === first.to)?.change.field ?? '')
    const reason = `It has passed on ${value}, and has kept it in ${field}. The check finds that id more than once`
    return { handled: first, change: undefined, place: first.place, reason }
  }
  return undefined
}

/** The app's messages that have carried, stored or removed a value. */
export function trailOf(value: string, handled: readonly Handled[]): Handled[] {
  return handled.filter(
    (one) =>
      !one.isLost &&
      one.actor !== 'built-in' &&
      one.sent?.isFromCheck !== true &&
      (has(one, value) || gain(one, value) !== 0),
  )
}

function touches({ change }: Write, value: string): boolean {
  return change.before === value || change.after === value
}

/** Equal for one field in all items and entities of a type. */
function listOf({ handled, change }: Write): string {
  return `${typeOf(handled.to)} ${shapeOf(change.field)}`
}

function removesOwnId({ handled, change }: Write): boolean {
  return has(handled, change.before ?? '')
}

function isText(value: string): boolean {
  return Number.isNaN(Number(value))
}

/** How many more fields have the value after its message than before. */
function gain({ changes }: Handled, value: string | undefined): number {
  return changes.reduce(
    (sum, { before, after }) => sum + Number(after === value) - Number(before === value),
    0,
  )
}
