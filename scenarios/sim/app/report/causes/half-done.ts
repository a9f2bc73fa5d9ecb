// Finds commands, handlers and steps that have failed after a part of their work had taken effect.
import { changesText } from '../fields.ts'
import {
  attemptText,
  callText,
  invocationText,
  isRead,
  messageKey,
  messageText,
  placeText,
  tookEffect,
  wasRefused,
} from '../recording.ts'
import type { Attempt, Handled, Invocation, Recording, Sent } from '../recording.ts'
import type { Finder, Suspicion, TimeText } from './suspicion.ts'

export const halfDoneFinders: readonly Finder[] = [halfDoneWork]

/** The last attempt at a piece of work, which has failed. */
interface Failure {
  readonly owner: Invocation | Handled | Attempt
  readonly title: string
  readonly error: string
  readonly thrownAt: string | undefined
  /** Of all attempts. */
  readonly requests: readonly Sent[]
  readonly advice: string
}

function* halfDoneWork(recording: Recording, time: TimeText): Generator<Suspicion> {
  const handlings = new Map(recording.handled.filter(tookEffect).map((one) => [one.sent, one]))
  // A call whose reply was lost has the outcome of a repetition with its key.
  const refusedKeys = new Set(
    recording.sent.flatMap(({ kind, key, failure }) =>
      kind === 'call' && failure?.startsWith('status 4') === true ? (key ?? []) : [],
    ),
  )
  const isRefused = ({ failure, key = '' }: Sent): boolean => failure !== undefined || refusedKeys.has(key)
  const isEffect = (one: Sent): boolean =>
    one.kind === 'call' ? !one.isUndelivered && !isRead(one) && !isRefused(one) : handlings.has(one)
  for (const failure of [
    ...failedCommands(recording),
    ...failedHandlers(recording),
    ...failedSteps(recording),
  ]) {
    const { owner, title, error, thrownAt, requests, advice } = failure
    // An outage may have aborted the last transaction after its handlers had run.
    const doubtful = error === 'transaction-aborted' ? requests.at(-1)?.transaction : undefined
    const effects = requests.filter(
      (one) => isEffect(one) && (doubtful === undefined || one.transaction !== doubtful),
    )
    const [first] = effects
    if (first === undefined) continue
    const changes = effects.flatMap((one) => handlings.get(one) ?? [])
    if (changes.length === effects.length && isUndone(changes)) continue
    const change = handlings.get(first)
    const effect =
      change === undefined
        ? `its outside call ${callText(first)}${placeText(first.place)} had been carried out`
        : `${messageText(change)}${placeText(first.place)} had changed ${change.to}: ${changesText(change.changes, 2)}`
    const refused = requests.findLast((one) => one.failure !== undefined && one.order > first.order)
    const at =
      refused === undefined ? placeText(thrownAt) : ` in ${messageText(refused)}${placeText(refused.place)}`
    yield {
      place: first.place,
      text: `${title} is half done: it failed at ${time(owner.atMs)} with ${error}${at}, after ${effect}`,
      advice,
      actors: changes.length === 0 ? [first.from] : changes.map(({ to }) => to),
      evidence: [change ?? first, ...changes.slice(1, 3), ...(refused ? [refused] : []), owner],
      wrongChange: change,
      // A function that stands for a service may only read.
      weight: change === undefined && first.to === 'service' ? 1.5 : 2.75,
    }
  }
}

/** Whether later requests have put every changed field back, although others may have added to a number meanwhile. */
function isUndone(effects: readonly Handled[]): boolean {
  const changes = effects.flatMap(({ to, changes: own }) => own.map((change) => ({ to, ...change })))
  return Map.groupBy(changes, ({ to, field }) => `${to} ${field}`)
    .values()
    .every(
      (own) =>
        own[0]?.before === own.at(-1)?.after ||
        own.reduce((sum, { before, after }) => sum + Number(after) - Number(before), 0) === 0,
    )
}

function* failedCommands({ commands, sent }: Recording): Generator<Failure> {
  const requestsOf = Map.groupBy(sent, ({ command }) => command)
  for (const attempts of Map.groupBy(commands, (one) => one.key ?? one).values()) {
    const last = attempts.at(-1)
    // Another attempt of a lost command may have finished the work, and `unansweredWrites` covers one that was cut off.
    if (
      last === undefined ||
      last.outcome === 'running' ||
      attempts.some(({ outcome }) => outcome === 'returned')
    )
      continue
    yield {
      owner: last,
      title: invocationText(last),
      error: last.faultCode ?? `"${last.reply}"`,
      thrownAt: last.thrownAt,
      requests: attempts.flatMap((one) => requestsOf.get(one) ?? []),
      advice: 'A failed command undoes nothing. Check first, or use a transaction or a workflow.',
    }
  }
}

function* failedHandlers({ handled, sent }: Recording): Generator<Failure> {
  const requestsOf = Map.groupBy(
    sent.filter(({ kind }) => kind === 'ask' || kind === 'call'),
    ({ parent }) => parent,
  )
  const lastSuccess = new Map(
    handled.filter(({ outcome }) => outcome === 'returned').map((one) => [messageKey(one), one.order]),
  )
  for (const one of handled) {
    if (one.actor === 'built-in' || one.thrown === undefined) continue
    if (one.thrown === 'outage' && (lastSuccess.get(messageKey(one)) ?? 0) > one.order) continue
    yield {
      owner: one,
      title: `${messageText(one)} in ${one.to}`,
      error: `"${one.reply}"`,
      thrownAt: one.thrownAt,
      requests: requestsOf.get(one) ?? [],
      advice:
        "A throw undoes neither a handler's asks nor its outside calls. Check first, or use a transaction.",
    }
  }
}

function* failedSteps({ runs, attempts, sent }: Recording): Generator<Failure> {
  const requestsOf = Map.groupBy(
    sent,
    ({ step }) => step && !step.isCompensation && `${step.run} ${step.step}`,
  )
  for (const { path, steps } of runs)
    for (const { key, status, kind, faultCode, isChild } of steps) {
      if (status !== 'failed' || kind !== 'step' || isChild) continue
      const own = attempts.filter((one) => one.run === path && one.step === key)
      const last = own.at(-1)
      const requests = requestsOf.get(`${path} ${key}`) ?? []
      if (last === undefined || own.some(({ isCompensation }) => isCompensation)) continue
      // A step that has only been refused, such as a declined payment, has nothing to undo.
      if (requests.every(wasRefused)) continue
      yield {
        owner: last,
        title: attemptText(last),
        error: faultCode ?? `"${last.error}"`,
        thrownAt: undefined,
        requests,
        advice: 'A failed step is not compensated. Give each effect its own step, or use flow.transact.',
      }
    }
}
