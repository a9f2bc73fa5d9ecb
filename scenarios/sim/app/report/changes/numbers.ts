// Finds the change that accounts for the difference between the numbers of an assertion.
import { typeOf } from '../causes/suspicion.ts'
import { shapeOf, stepOf } from '../fields.ts'
import { isId } from '../focus.ts'
import { messageKey, placeText, tookEffect } from '../recording.ts'
import { byField, has, usual } from './writes.ts'
import type { Change } from '../fields.ts'
import type { Handled } from '../recording.ts'
import type { Write, Writes, WrongChange } from './writes.ts'

const payloadFieldsCompared = 20

/** The handler has failed to recognize a message, so the place is where it begins, and not its assignment. */
export function repeatedMessage({ own, focus }: Writes): WrongChange | undefined {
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

/** The number would be right if a handler had always added, or always subtracted, one amount of its message. */
export function misappliedAmount({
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
            : `The check's number is reached if ${effect} each time`
        return { ...first, isSelfEvident: true, reason }
      }
  }
  return undefined
}

/** Other handlers keep the number in step with a second field. It would be right if one more handler did that too. */
export function brokenTotal({
  all,
  own,
  handled,
  focus: { subject, excess },
}: Writes): WrongChange | undefined {
  const [total] = own
  if (total === undefined || excess === undefined || subject.fields.size !== 1) return undefined
  const field = shapeOf(total.change.field)
  const alike = all.filter((one) => typeOf(one.handled.to) === typeOf(total.handled.to))
  const runs = handled.filter((one) => subject.entities.has(one.to) && tookEffect(one))
  const found = [...new Set(alike.map(({ change }) => shapeOf(change.field)))].flatMap((other) =>
    [1, -1].flatMap((sign) => {
      const errorOf = (one: Handled): number => growthOf(one, field) - sign * growthOf(one, other)
      const inStep = alike.filter((one) => growthOf(one.handled, field) !== 0 && errorOf(one.handled) === 0)
      if (other === field || new Set(inStep.map((one) => one.handled)).size < usual.count) return []
      return [...Map.groupBy(runs, ({ name }) => name)].flatMap(([name, some]) => {
        const first = some.find((one) => errorOf(one) !== 0)
        if (first === undefined || some.reduce((sum, one) => sum + errorOf(one), 0) !== excess) return []
        const change = first.changes.find((one) => shapeOf(one.field) === field)
        const reason = `"${inStep[0]?.handled.name}" keeps ${field} in step with ${other}. The check would pass if "${name}" did that too`
        return { handled: first, change, place: change?.place ?? first.place, reason }
      })
    }),
  )
  return new Set(found.map((one) => one.handled.name)).size === 1 ? found[0] : undefined
}

/** The only line whose changes add up to the difference between the numbers of the assertion. */
export function accountingLine({ all, own, focus }: Writes): WrongChange | undefined {
  const { excess, subject, words } = focus
  if (excess === undefined) return undefined
  // The assertion may have computed the number that it expects from another field.
  const isCompared = ({ handled, change }: Write): boolean =>
    subject.isCertain && subject.entities.has(handled.to) && words.has(change.field) && Math.abs(excess) > 2
  const numeric = all.filter((one) => !Number.isNaN(one.step) && (own.includes(one) || isCompared(one)))
  const lines = Map.groupBy(numeric, (one) => `${one.place} ${shapeOf(one.change.field)}`)
  const [found, other] = [...lines.values()].flatMap((writes) => {
    const sum = writes.every((one) => own.includes(one)) ? sumOf(writes) : -sumOf(writes)
    // The app may rightly have asked for these changes, and have failed to take them back.
    const mayLackUndo =
      lines.size === 1 || writes.every((one) => one.handled.sent?.isFromTest !== true && isAsItCame(one))
    const changes = writes.length === 1 ? 'this change' : `the ${writes.length} changes of this line`
    const reason =
      (sum === excess && !mayLackUndo && `Without ${changes}, the check would have found its number`) ||
      (2 * sum === excess &&
        `The check would have found its number if ${changes} had ${sumOf(writes) > 0 ? 'subtracted' : 'added'} instead`)
    const [first] = writes
    return reason === false || first === undefined
      ? []
      : { handled: first.handled, change: first.change, place: first.place, reason }
  })
  return other === undefined ? found : undefined
}

/** A message has left a field alone that its handler usually changes, and has the missing amount or id. */
export function missingChange(writes: Writes): WrongChange | undefined {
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

/** By how much a message has changed the sum of some numbers, or else the count of some items. */
function growthOf({ changes }: Handled, shape: string): number {
  return changes
    .filter(({ field }) => shapeOf(field) === shape)
    .reduce((sum, one) => sum + (Number.isNaN(stepOf(one)) ? countOf(one) : stepOf(one)), 0)
}

function countOf({ before, after }: Change): number {
  return Number(before === undefined) - Number(after === undefined)
}

/** Whether it has stored, added or subtracted a value of its message. */
function isAsItCame({ handled, change, step }: Write): boolean {
  return [change.after ?? '', String(step), String(-step)].some((value) => has(handled, value))
}

/** Equal for one handler and field, in all entities of a type. */
function kindOf({ handled, change }: Write): string {
  return `${typeOf(handled.to)} ${handled.name} ${shapeOf(change.field)}`
}

function sumOf(writes: readonly Write[]): number {
  return writes.reduce((total, { step }) => total + step, 0)
}
