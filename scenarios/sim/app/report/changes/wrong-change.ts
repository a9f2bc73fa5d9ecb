// Finds the first change of a failure's subject that looks wrong.
//
// Only the test knows what is right, and only at the end. So each rule needs evidence, which the report states.
import { changesText, stepOf } from '../fields.ts'
import { focusOf } from '../focus.ts'
import { changeCauseText, placeText, senderText, tookEffect } from '../recording.ts'
import { isOfSubject } from '../subject.ts'
import { droppedItem, foreignRemoval, keptItem, misdirectedMessage, overwrittenValue } from './items.ts'
import { accountingLine, brokenTotal, misappliedAmount, missingChange, repeatedMessage } from './numbers.ts'
import type { Suspicion, TimeText } from '../causes/suspicion.ts'
import type { Focus } from '../focus.ts'
import type { Handled, Recording } from '../recording.ts'
import type { Rule, Writes, WrongChange } from './writes.ts'

/** The strongest evidence first. The first two need no values, so they also apply if the subject's fields are unknown. */
const rules: readonly Rule[] = [
  invalidValue,
  foreignRemoval,
  repeatedMessage,
  misdirectedMessage,
  overwrittenValue,
  droppedItem,
  keptItem,
  missingChange,
  misappliedAmount,
  brokenTotal,
  accountingLine,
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
    if (found !== undefined)
      return { ...found, reason: found.reason + uncancelledText(found.handled, handled) }
  }
  return undefined
}

/**
 * Amounts can add up to an assertion's difference by chance. They have if another seed fails in the same line, and
 * does not lead to the same handler.
 */
export async function fitsByChance(
  own: Recording,
  recordOtherSeed: () => Promise<Recording>,
): Promise<boolean> {
  if (handlerOf(own) === handlerOf(own, { excess: undefined })) return false
  const other = await recordOtherSeed()
  return other.failure?.site?.line() === own.failure?.site?.line() && handlerOf(other) !== handlerOf(own)
}

/** Where the handler of the wrong change begins. */
function handlerOf(recording: Recording, known: Partial<Focus> = {}): string | undefined {
  return wrongChangeOf(recording, { ...focusOf([], recording), ...known }, undefined)?.handled.place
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

/** A timer's handler can be right, if a message since should have cancelled the timer. */
function uncancelledText({ timer, to, order }: Handled, handled: readonly Handled[]): string {
  const since = handled.filter(
    (one) =>
      timer && one.to === to && !one.timer && one.order > timer.order && one.order < order && tookEffect(one),
  )
  const names = new Set(since.map(({ name, place }) => `"${name}"${placeText(place)}`))
  return names.size === 0 ? '' : `. Its timer was not cancelled by ${[...names].join(' or ')}`
}
