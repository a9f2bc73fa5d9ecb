// Finds the first change of a failure's subject that looks wrong.
//
// Only the test knows what is right, and only at the end. So each rule needs evidence, which the report states.
import { keyOf, typeOf } from './causes/suspicion.ts'
import { changesText, shapeOf, stepOf } from './fields.ts'
import { isId } from './focus.ts'
import { changeCauseText, messageKey, placeText, senderText, tookEffect } from './recording.ts'
import { isOfSubject } from './subject.ts'
import type { Suspicion, TimeText } from './causes/suspicion.ts'
import type { Change } from './fields.ts'
import type { Focus } from './focus.ts'
import type { Handled, Recording, Sent } from './recording.ts'

/** A line has a usual effect if it has made at least this many changes with that effect, and this share of all. */
const usual = { count: 3, share: 0.7 }
const payloadFieldsCompared = 20

export interface WrongChange {
  readonly handled: Handled
  /** Undefined if a change is missing. */
  readonly change: Change | undefined
  readonly place: string | undefined
  readonly reason: string
  /** Its evidence is in the change itself. Any other change may only be the result of a mistake elsewhere. */
  readonly isSelfEvident?: boolean
}

interface Write {
  readonly handled: Handled
  readonly change: Change
  readonly place: string | undefined
  /** By how much it has changed a number. */
  readonly step: number
}

interface Writes {
  readonly all: readonly Write[]
  /** Those of the subject. */
  readonly own: readonly Write[]
  readonly handled: readonly Handled[]
  readonly sent: readonly Sent[]
  readonly focus: Focus
}

type Rule = (writes: Writes) => WrongChange | undefined

/** The strongest evidence first. The first two need no values, so they also apply if the subject's fields are unknown. */
const rules: readonly Rule[] = [
  invalidValue,
  foreignRemoval,
  repeatedMessage,
  misdirectedMessage,
  overwrittenValue,
  removedValue,
  missingChange,
  misappliedAmount,
  accountingLine,
  onlyChange,
  surplusItem,
]
const rulesWithoutValues = 2

/** @param cause the likeliest cause, if it explains the failure */
export function wrongChangeOf(
  { handled, sent }: Recording,
  focus: Focus,
  cause: Suspicion | undefined,
): WrongChange | undefined {
  const all = handled.filter(tookEffect).flatMap((one) =>
    one.changes.map((change) => ({
      handled: one,
      change,
      place: change.place ?? one.place,
      step: stepOf(change),
    })),
  )
  if (cause !== undefined) {
    const own = all.filter((one) => one.handled === cause.wrongChange)
    const write = own.find(({ place }) => place === cause.place) ?? own[0]
    return write && { ...write, reason: 'It belongs to the first possible cause' }
  }
  const { subject } = focus
  const own = all.filter((one) => isOfSubject(subject, one.handled.to, one.change.field))
  for (const rule of subject.fields.size === 0 ? rules.slice(0, rulesWithoutValues) : rules) {
    const found = rule({ all, own, handled, sent, focus })
    if (found !== undefined) return found
  }
  return undefined
}

export function wrongChangeText({ handled, change, place }: WrongChange, time: TimeText): string {
  return `first wrong change, probably: ${place === undefined ? '' : `${place}: `}${changeCauseText(handled)} at ${time(handled.atMs)}${senderText(handled)}: ${change === undefined ? 'a change is missing' : changesText([change])}`
}

function invalidValue({ own }: Writes): WrongChange | undefined {
  const found = own.find(({ change }) =>
    /\b(NaN|undefined|Infinity|Invalid Date)\b|\[object /.test(change.after ?? ''),
  )
  return found && { ...found, isSelfEvident: true, reason: 'It has stored an invalid value' }
}

/** The handler has failed to recognize a message, so the place is where it begins, and not its assignment. */
function repeatedMessage({ own, focus }: Writes): WrongChange | undefined {
  const withIds = own.filter(({ handled }) => handled.payload.values().some(isId))
  for (const writes of byField(withIds)) {
    const repeats = [...Map.groupBy(writes, ({ handled }) => messageKey(handled)).values()]
      .flatMap((equal) => equal.slice(1))
      .toSorted((a, b) => a.handled.order - b.handled.order)
    const [first] = repeats
    if (first === undefined || sumOf(repeats) !== focus.excess) continue
    const without = repeats.length === 1 ? 'this repetition' : `${repeats.length} such repetitions`
    const reason = `The handler has applied the same message before. Without ${without}, the check would have found its number`
    return { ...first, place: first.handled.place, isSelfEvident: true, reason }
  }
  return undefined
}

/** A line that usually removes the id in its message, and once removes another. */
function foreignRemoval({ all, own: ofSubject }: Writes): WrongChange | undefined {
  const removals = all.filter(
    (one) => isId(one.change.before ?? '') && gain(one, one.change.before ?? '') < 0,
  )
  for (const writes of Map.groupBy(removals, (one) => `${one.place} ${shapeOf(one.change.field)}`).values()) {
    const own = writes.filter(removesOwnId)
    if (own.length < Math.max(usual.count, writes.length / 2)) continue
    const found = writes.find((one) => !removesOwnId(one) && ofSubject.includes(one))
    const reason = `It has removed an id that is not in its message. In ${own.length} of ${writes.length} cases, this line removes the message's own id`
    if (found !== undefined) return { ...found, isSelfEvident: true, reason }
  }
  return undefined
}

/** A missing id has gone into the same field of another entity, although its sender knew the subject's key. */
function misdirectedMessage({ all, handled, focus: { subject, missing } }: Writes): WrongChange | undefined {
  const [path, otherPath] = subject.entities
  if (path === undefined || otherPath !== undefined || !subject.isCertain) return undefined
  const strays = all.filter(({ handled: { to, name, sent }, change: { field, after = '' } }) => {
    if (to === path || typeOf(to) !== typeOf(path) || !subject.fields.has(shapeOf(field))) return false
    if (!missing.has(after) || !isId(after) || sent === undefined || sent.isFromTest) return false
    const carriers = handled.filter((one) => one.name === name && has(one, after))
    // A line that sends the id to several entities has left one out, or its message was lost.
    if (carriers.length === 0 || carriers.some((one) => one.to !== to)) return false
    const key = `'${keyOf(path)}'`
    return sent.command?.command.includes(key) ?? handled.some((one) => one.to === sent.from && has(one, key))
  })
  const [first] = strays
  const place = first?.handled.sent?.place
  if (first === undefined || strays.some((one) => one.handled.sent?.place !== place)) return undefined
  const reason = `The check expects ${first.change.after} in ${path}, but this line has sent it to another entity`
  return { ...first, place, reason }
}

/** The subject had the expected text, and another has replaced it. */
function overwrittenValue({ own, sent, focus: { found, missing } }: Writes): WrongChange | undefined {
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

/** A message has removed an expected item instead of the item that it names. */
function removedValue({ own, focus: { missing } }: Writes): WrongChange | undefined {
  for (const value of missing.values().filter(isText)) {
    const last = own.findLast(
      (one) => [one.change.before, one.change.after].includes(value) && gain(one, value) !== 0,
    )
    if (last?.change.before !== value) continue
    const named = new Set(last.handled.payload.values().filter(isId))
    const isTold = last.handled.changes.some(({ before = '' }) => named.has(before) && gain(last, before) < 0)
    if (named.size > 0 && !isTold)
      return { ...last, reason: `It has removed ${value}, which the check expects` }
  }
  return undefined
}

/** One message has computed the number. If its handler has run again, or has used a number as it came, another change may be missing. */
function onlyChange({ own, handled, focus: { subject, found } }: Writes): WrongChange | undefined {
  const [only, other] = own
  if (only === undefined || other !== undefined || !subject.isCertain) return undefined
  const { to, name } = only.handled
  const { after = '' } = only.change
  const runs = handled.filter((one) => one.to === to && one.name === name)
  // A counter that has made one step lacks another step.
  if (isText(after) || !found.has(after) || isAsItCame(only) || runs.length > 1 || Math.abs(only.step) === 1)
    return undefined
  return { ...only, reason: `The check has found ${after}, and no other message has changed that field` }
}

/** The number would be right if a handler had always added, or always subtracted, one amount of its message. */
function misappliedAmount({
  all,
  own,
  handled,
  focus: { subject, excess },
}: Writes): WrongChange | undefined {
  for (const [kind, writes] of Map.groupBy(
    own.filter(({ step }) => !Number.isNaN(step)),
    kindOf,
  )) {
    const { name, payload } = writes[0]?.handled ?? {}
    const writing = new Set(writes.map((one) => one.handled))
    // Storing the same amount again leaves no change.
    const runs = handled.filter(
      (one) => subject.entities.has(one.to) && one.name === name && one.outcome === 'returned' && !one.isLost,
    )
    for (const field of payload?.keys().take(payloadFieldsCompared) ?? [])
      for (const [verb, sign] of Object.entries({ adds: 1, subtracts: -1 })) {
        const amountOf = (one: Handled): number => sign * Number(one.payload.get(field))
        const follows = (one: Write): boolean => one.step === amountOf(one.handled)
        const first = writes.find((one) => !follows(one))
        const isRight = (some: readonly Handled[]): boolean =>
          sumOf(writes) - some.reduce((sum, one) => sum + amountOf(one), 0) === excess
        if (first === undefined || !(isRight([...writing]) || isRight(runs))) continue
        const alike = all.filter((one) => kindOf(one) === kind)
        const count = alike.filter(follows).length
        const effect = `"${name}" ${verb} its ${field || 'payload'}`
        const reason =
          count >= Math.max(usual.count, usual.share * alike.length)
            ? `In ${count} of ${alike.length} cases, ${effect} instead`
            : `The check finds its number if ${effect} each time`
        return { ...first, isSelfEvident: true, reason }
      }
  }
  return undefined
}

/** The only line whose changes add up to the difference between the numbers of the assertion. */
function accountingLine({ own, focus }: Writes): WrongChange | undefined {
  const { excess } = focus
  if (excess === undefined) return undefined
  const numeric = own.filter(({ step }) => !Number.isNaN(step))
  const lines = Map.groupBy(numeric, (one) => `${one.place} ${shapeOf(one.change.field)}`)
  const [found, other] = [...lines.values()].flatMap((writes) => {
    const sum = sumOf(writes)
    // The app may rightly have asked for these changes, and have failed to take them back.
    const mayLackUndo =
      lines.size === 1 || writes.every((one) => one.handled.sent?.isFromTest !== true && isAsItCame(one))
    const changes = writes.length === 1 ? 'this change' : `the ${writes.length} changes of this line`
    const reason =
      (sum === excess && !mayLackUndo && `Without ${changes}, the check would have found its number`) ||
      (2 * sum === excess && `With the other sign in ${changes}, the check would have found its number`)
    const [first] = writes
    return reason === false || first === undefined
      ? []
      : { handled: first.handled, change: first.change, place: first.place, reason }
  })
  return other === undefined ? found : undefined
}

/** A list that has as many items as the assertion has found, and should have fewer. */
function surplusItem({ own, focus }: Writes): WrongChange | undefined {
  const [actual, expected] = [focus.found, focus.missing].map(([value, other]) =>
    other ? NaN : Number(value),
  )
  if (!(Number(actual) > Number(expected))) return undefined
  const items = own.flatMap((write) => {
    const [, list, index] = /^(.*?)\[(\d+)]/.exec(write.change.field) ?? []
    return list === undefined ? [] : { write, list: `${write.handled.to} ${list}`, length: Number(index) + 1 }
  })
  const [found, other] = Map.groupBy(items, ({ list }) => list)
    .values()
    .filter(
      (all) => all.every(({ write }) => write.change.after !== undefined) && all.at(-1)?.length === actual,
    )
  const first = other === undefined ? found?.find(({ length }) => length > Number(expected)) : undefined
  return (
    first && {
      ...first.write,
      reason: `It has made the list longer than the ${expected} items that the check expects`,
    }
  )
}

/** A message has left a field alone that its handler usually changes, and has the missing amount or id. */
function missingChange(writes: Writes): WrongChange | undefined {
  const { excess = NaN, missing } = writes.focus
  const isMissing = (value: string): boolean =>
    Number(value) === Math.abs(excess) || (isId(value) && missing.has(value))
  // The value is evidence of its own, so the change need only be as common as its absence.
  const carrier = omissions(writes, 0.5).find(({ handled }) => handled.payload.values().some(isMissing))
  const uncounted = omissions(writes, usual.share)
  return carrier ?? (uncounted.length === Math.abs(excess) ? uncounted[0] : undefined)
}

/** The messages that have left a field alone which their handler changes in this share of all cases. */
function omissions({ handled, focus }: Writes, share: number): WrongChange[] {
  const { entities, fields } = focus.subject
  const firstEffects = new Map(
    handled
      .filter(tookEffect)
      .toReversed()
      .map((one) => [messageKey(one), one.order]),
  )
  // A handler should ignore a message that it has handled before.
  const isRepeat = (one: Handled): boolean =>
    !tookEffect(one) && (firstEffects.get(messageKey(one)) ?? Infinity) < one.order
  const ended = handled.filter(
    (one) => one.outcome === 'returned' && !one.isLost && !one.versions && !isRepeat(one),
  )
  const found: WrongChange[] = []
  for (const alike of Map.groupBy(ended, ({ to, name }) => `${typeOf(to)} ${name}`).values()) {
    const changes = alike.flatMap((one) => one.changes.map((change) => ({ one, change })))
    for (const [field, made] of Map.groupBy(changes, ({ change }) => shapeOf(change.field))) {
      const changing = new Set(made.map(({ one }) => one))
      if (!fields.has(field) || changing.size < Math.max(usual.count, share * alike.length)) continue
      const cases = `In ${changing.size} of ${alike.length} cases`
      for (const one of alike.filter((each) => entities.has(each.to) && !changing.has(each))) {
        const reason = `${cases}, "${one.name}" changes ${field}${placeText(made[0]?.change.place)}`
        found.push({ handled: one, change: undefined, place: one.place, reason })
      }
    }
  }
  return found.toSorted((a, b) => a.handled.order - b.handled.order)
}

function has({ payload }: Handled, value: string): boolean {
  return payload.values().some((one) => one === value)
}

/** Whether it has stored, added or subtracted a value of its message. */
function isAsItCame({ handled, change, step }: Write): boolean {
  return [change.after ?? '', String(step), String(-step)].some((value) => has(handled, value))
}

function removesOwnId({ handled, change }: Write): boolean {
  return has(handled, change.before ?? '')
}

/** Equal for one handler and field, in all entities of a type. */
function kindOf({ handled, change }: Write): string {
  return `${typeOf(handled.to)} ${handled.name} ${shapeOf(change.field)}`
}

function sumOf(writes: readonly Write[]): number {
  return writes.reduce((total, { step }) => total + step, 0)
}

function isText(value: string): boolean {
  return Number.isNaN(Number(value))
}

/** How many more fields have the value after its message than before. */
function gain({ handled: { changes } }: Write, value: string): number {
  return changes.reduce(
    (sum, { before, after }) => sum + Number(after === value) - Number(before === value),
    0,
  )
}

function byField(writes: readonly Write[]): Write[][] {
  return [...Map.groupBy(writes, ({ handled, change }) => `${handled.to} ${change.field}`).values()]
}
