// Finds the first change of the failed check's entities that looks wrong.
//
// Only the test knows what is right, and only at the end. So each rule needs evidence, which the report states.
import { typeOf } from './causes/suspicion.ts'
import { changesText } from './fields.ts'
import { isId, mentions } from './focus.ts'
import { changeCauseText, messageKey, placeText, senderText, tookEffect } from './recording.ts'
import type { Suspicion, TimeText } from './causes/suspicion.ts'
import type { Change } from './fields.ts'
import type { Focus } from './focus.ts'
import type { Handled, Recording } from './recording.ts'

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
  /** Those of the entities that the failure concerns. */
  readonly own: readonly Write[]
  readonly handled: readonly Handled[]
  readonly actors: ReadonlySet<string>
  readonly focus: Focus
}

type Rule = (writes: Writes) => WrongChange | undefined

/** The strongest evidence first. */
const rules: readonly Rule[] = [
  invalidValue,
  repeatedMessage,
  foreignRemoval,
  assertedValue,
  unusualStep,
  missingAmount,
  accountingLine,
  surplusItem,
  negativeNumber,
  missingChange,
]

/** @param cause the likeliest cause, if it explains the failure */
export function wrongChangeOf(
  { handled }: Recording,
  focus: Focus,
  cause: Suspicion | undefined,
): WrongChange | undefined {
  const all = handled.filter(tookEffect).flatMap((one) =>
    one.changes.map((change) => ({
      handled: one,
      change,
      place: change.place ?? one.place,
      step: Number(change.after ?? 0) - Number(change.before ?? 0),
    })),
  )
  if (cause !== undefined) {
    const own = all.filter((one) => one.handled === cause.wrongChange)
    const write = own.find(({ place }) => place === cause.place) ?? own[0]
    return write && { ...write, reason: 'It belongs to the first possible cause' }
  }
  for (const actors of [focus.subjects, focus.actors]) {
    const writes = { all, own: all.filter((one) => actors.has(one.handled.to)), handled, actors, focus }
    for (const rule of rules) {
      const found = rule(writes)
      if (found !== undefined) return found
    }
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
  const withIds = assertedWrites(own, focus).filter(({ handled }) => handled.payload.values().some(isId))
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
function foreignRemoval({ all, actors, focus }: Writes): WrongChange | undefined {
  const removals = all.filter(
    (one) => isId(one.change.before ?? '') && gain(one, one.change.before ?? '') < 0,
  )
  for (const writes of Map.groupBy(removals, (one) => `${one.place} ${shapeOf(one.change.field)}`).values()) {
    const own = writes.filter(removesOwnId)
    if (own.length < Math.max(usual.count, writes.length / 2)) continue
    const found = writes.find(
      (one) => !removesOwnId(one) && (actors.has(one.handled.to) || mentions(focus, one.change.before ?? '')),
    )
    const reason = `It has removed an id that is not in its message. In ${own.length} of ${writes.length} cases, this line removes the message's own id`
    if (found !== undefined) return { ...found, isSelfEvident: true, reason }
  }
  return undefined
}

/** A number passes through many values, so it is left to the other rules unless one change has made it. */
function assertedValue({ own, handled: messages, focus }: Writes): WrongChange | undefined {
  const { actual, expected } = focus
  for (const writes of byField(own)) {
    const last = writes.at(-1)
    if (last === undefined || !isAsserted(last, focus) || last.change.field.endsWith(']')) continue
    const { before = '', after = '' } = last.change
    const earlier = writes.at(-2)
    const origin =
      earlier && `, which ${changeCauseText(earlier.handled)}${placeText(earlier.place)} had stored`
    if (isText(after) && expected.has(before))
      return { ...last, reason: `The check expects ${before}${origin ?? ''}` }
    // If the handler has run again without this effect, or has used a number as it came, another change may be missing.
    const runs = messages.filter(({ to, name }) => to === last.handled.to && name === last.handled.name)
    if (!isText(after) && writes.length === 1 && runs.length === 1 && effectsOf(last).length === 0)
      return { ...last, reason: `The check has found ${after}, and no other message has changed that field` }
  }
  for (const value of expected.difference(actual).values().filter(isText)) {
    const last = own.findLast(
      (one) => [one.change.before, one.change.after].includes(value) && gain(one, value) !== 0,
    )
    if (last?.change.before === value)
      return { ...last, reason: `It has removed ${value}, which the check expects` }
  }
  for (const value of actual.difference(expected).values().filter(isText)) {
    const adding = own.filter((one) => one.change.after === value && gain(one, value) > 0)
    const last = adding.at(-1)
    // A common value, such as a status, is right in most entities.
    if (last !== undefined && new Set(adding.map(({ handled }) => handled.to)).size === 1)
      return { ...last, reason: `It has stored ${value}, which the check does not expect` }
  }
  return undefined
}

/** Such as a line that usually adds the amount of its message, and once adds something else. */
function unusualStep({ all, own, focus }: Writes): WrongChange | undefined {
  const found = new Map<Write, string>()
  const numeric = all.filter(({ step, handled }) => !Number.isNaN(step) && handled.versions === undefined)
  for (const writes of Map.groupBy(
    numeric,
    (one) => `${one.handled.name} ${shapeOf(one.change.field)}`,
  ).values()) {
    const [effect, following = []] = [
      ...Map.groupBy(
        writes.flatMap((write) => effectsOf(write).map((text) => ({ write, text }))),
        ({ text }) => text,
      ),
    ].toSorted(([, a], [, b]) => b.length - a.length)[0] ?? ['']
    if (following.length < Math.max(usual.count, usual.share * writes.length)) continue
    const isUsual = new Set(following.map(({ write }) => write))
    for (const write of writes)
      if (!isUsual.has(write))
        found.set(
          write,
          `In ${following.length} of ${writes.length} cases, "${write.handled.name}" ${effect} instead`,
        )
  }
  const first = assertedWrites(own, focus).find((one) => found.has(one))
  return first && { ...first, isSelfEvident: true, reason: found.get(first) ?? '' }
}

function effectsOf({ handled, change, step }: Write): string[] {
  return [...handled.payload.entries().take(payloadFieldsCompared)].flatMap(([field, text]) => {
    const name = field === '' ? 'its payload' : `its ${field}`
    if (Number(text) === step) return `adds ${name}`
    if (Number(text) === -step) return `subtracts ${name}`
    return text === change.after ? `stores ${name}` : []
  })
}

/** The only line whose changes add up to the difference between the numbers of the assertion. */
function accountingLine({ own, focus }: Writes): WrongChange | undefined {
  const { excess } = focus
  if (excess === undefined) return undefined
  const numeric = assertedWrites(own, focus).filter(({ step }) => !Number.isNaN(step))
  const lines = Map.groupBy(numeric, (one) => `${one.place} ${shapeOf(one.change.field)}`)
  const [found, other] = [...lines.values()].flatMap((writes) => {
    const sum = sumOf(writes)
    const changes = writes.length === 1 ? 'this change' : `the ${writes.length} changes of this line`
    const reason =
      (sum === excess && `Without ${changes}, the check would have found its number`) ||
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
  const [actual, expected] = [focus.actual, focus.expected].map(([value, other]) =>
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

function missingAmount(writes: Writes): WrongChange | undefined {
  const amount = String(Math.abs(writes.focus.excess ?? NaN))
  // The amount is evidence of its own, so the change need only be as common as its absence.
  return omissions(writes, 0.5).find(({ handled }) =>
    handled.payload.values().some((value) => value === amount),
  )
}

function missingChange(writes: Writes): WrongChange | undefined {
  return omissions(writes, usual.share)[0]
}

/** The messages that have left a field alone which their handler changes in this share of all cases. */
function omissions({ handled, own, actors, focus }: Writes, share: number): WrongChange[] {
  const fields = new Set(assertedWrites(own, focus).map(({ change }) => shapeOf(change.field)))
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
      for (const one of alike.filter((each) => actors.has(each.to) && !changing.has(each))) {
        const reason = `${cases}, "${one.name}" changes ${field}${placeText(made[0]?.change.place)}`
        found.push({ handled: one, change: undefined, place: one.place, reason })
      }
    }
  }
  return found.toSorted((a, b) => a.handled.order - b.handled.order)
}

function negativeNumber({ all, own }: Writes): WrongChange | undefined {
  const found = own.find((one) => {
    if (!isNegative(one) || !(Number(one.change.before) > 0 || one.change.before === '0')) return false
    const alike = all.filter(({ change }) => shapeOf(change.field) === shapeOf(one.change.field))
    // A field that starts at zero and is often negative is a debt or a difference.
    return alike.filter(isNegative).length * 2 <= alike.length
  })
  return found && { ...found, reason: 'It has made a number negative for the first time' }
}

/** The writes to the fields whose values the failed assertion has found, or all if there is no such field. */
function assertedWrites(writes: readonly Write[], focus: Focus): readonly Write[] {
  const asserted = new Set(
    byField(writes)
      .filter((own) => own.slice(-1).some((last) => isAsserted(last, focus)))
      .flat(),
  )
  return asserted.size === 0 ? writes : writes.filter((one) => asserted.has(one))
}

/** Whether a field's last change has left the value that the failed assertion has found. */
function isAsserted({ change }: Write, { actual, fields }: Focus): boolean {
  const isNamed = fields.size === 0 || change.field.split(/\W+/).some((part) => fields.has(part))
  return isNamed && actual.has(change.after ?? '')
}

function removesOwnId({ handled, change }: Write): boolean {
  return handled.payload.values().some((id) => id === change.before)
}

function sumOf(writes: readonly Write[]): number {
  return writes.reduce((total, { step }) => total + step, 0)
}

function isNegative({ change }: Write): boolean {
  return Number(change.after) < 0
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

/** Without the keys of lists and maps. */
function shapeOf(field: string): string {
  return field.replaceAll(/\[.*?]/g, '[]').replaceAll(/\.[^.[]*\d[^.[]*/g, '.*')
}
