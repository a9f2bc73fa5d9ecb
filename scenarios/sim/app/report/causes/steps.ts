// Finds errors that the app has swallowed, and runs that have left an effect behind.
import { changesText } from '../fields.ts'
import { typeOf } from './suspicion.ts'
import {
  attemptText,
  callText,
  invocationText,
  isRead,
  messageKey,
  messageText,
  placeText,
  tookEffect,
  uncompensated,
  wasRefused,
} from '../recording.ts'
import type { Handled, Recording, Sent } from '../recording.ts'
import type { Finder, Suspicion, TimeText } from './suspicion.ts'

export const stepFinders: readonly Finder[] = [
  swallowedErrors,
  missingCompensations,
  unequalCompensations,
  failedSteps,
]

/** Whether the step, command or handler that made a failed request has succeeded all the same. */
export function isSwallowed({ failure, step, parent, command }: Sent): boolean {
  if (failure === undefined) return false
  // The requests of `flow.child` are Troupe's own.
  if (step !== undefined) return step.outcome === 'returned' && !step.isChild
  if (command !== undefined) return command.outcome === 'returned'
  return parent?.outcome === 'returned' && !parent.isLost && parent.actor !== 'built-in'
}

function* swallowedErrors({ sent }: Recording, time: TimeText): Generator<Suspicion> {
  const requests = sent.filter(({ kind }) => kind === 'call' || kind === 'ask')
  for (const equal of Map.groupBy(requests, (one) => `${one.from} ${messageKey(one)}`).values()) {
    // Only the last of its repetitions counts.
    for (const one of new Map(
      equal.map((each) => [each.step ?? each.parent ?? each.command?.key ?? each.command, each]),
    ).values()) {
      if (!isSwallowed(one)) continue
      const { step, parent, command, kind, failure } = one
      const owner = step
        ? attemptText(step)
        : command
          ? invocationText(command)
          : `the handler of ${parent && messageText(parent)} in ${one.from}`
      const request =
        kind === 'call' ? `outside call ${callText(one)}` : `ask ${messageText(one)} to ${one.to}`
      // An app often expects a refusal, and can do without a read.
      const isExpected = wasRefused(one) || failure?.startsWith('status 4') === true || isRead(one)
      yield {
        place: one.place,
        text: `${owner} succeeded although its ${request} at ${time(one.atMs)} had failed (${failure})`,
        advice: 'The error was caught or not awaited, so nothing repeats the work. Let it be thrown.',
        actors: kind === 'call' ? [one.from] : [one.from, one.to],
        evidence: [...(step ? [step] : []), ...(parent ? [parent] : []), ...(command ? [command] : []), one],
        weight: isExpected ? 0.5 : 3,
      }
    }
  }
}

function* missingCompensations({ runs, sent, handled }: Recording, time: TimeText): Generator<Suspicion> {
  const effects = new Map(handled.filter(tookEffect).map((one) => [one.sent, one]))
  const writes = Map.groupBy(
    sent
      .filter((one) => one.step?.isCompensation !== true)
      .filter((one) => (one.kind === 'call' ? !one.isUndelivered && !isRead(one) : effects.has(one))),
    ({ step }) => `${step?.run} ${step?.step}`,
  )
  for (const run of runs)
    for (const { key, name, place } of uncompensated(run)) {
      const own = writes.get(`${run.path} ${key}`) ?? []
      if (own.length === 0) continue
      // A step without an effect of its own can hold the compensation of the next one.
      const previous = run.steps[run.steps.findIndex((step) => step.key === key) - 1]
      if (previous?.kind === 'step' && previous.canUndo && !writes.has(`${run.path} ${previous.key}`))
        continue
      yield {
        place,
        text: `${run.path} ended as ${run.status} at ${time(run.atMs)}, and its completed step "${name}" has no compensation`,
        advice: 'A step without `compensate` is never undone.',
        actors: [run.path, ...own.filter(({ kind }) => kind !== 'call').map(({ to }) => to)],
        evidence: [...own.map((one) => effects.get(one) ?? one), run],
        // Many effects are meant to stay, such as a notice.
        weight: 0.75,
      }
    }
}

/** A compensation has changed a number that its step had changed, but has put back none. */
function* unequalCompensations({ handled }: Recording, time: TimeText): Generator<Suspicion> {
  const effects = handled.filter((one) => tookEffect(one) && one.sent?.step !== undefined)
  for (const own of Map.groupBy(effects, ({ sent }) => `${sent?.step?.run} ${sent?.step?.step}`).values()) {
    const undoing = own.filter(({ sent }) => sent?.step?.isCompensation === true)
    const doing = own.filter((one) => !undoing.includes(one))
    const pairs = doing.flatMap(stepsOf).flatMap((done) =>
      undoing
        .flatMap(stepsOf)
        .filter((undone) => undone.field === done.field && typeOf(undone.one.to) === typeOf(done.one.to))
        .map((undone) => [done, undone] as const),
    )
    if (pairs.some(([done, undone]) => done.one.to === undone.one.to && done.step === -undone.step)) continue
    const [first, second] = pairs[0]?.map(({ one }) => one) ?? []
    if (first === undefined || second?.sent?.step === undefined) continue
    // With the same message to the same entity, only the handler can be wrong.
    const isOfHandler = first.to === second.to && first.digest === second.digest
    const written = second.changes.find(({ field }) => field === pairs[0]?.[1].field)
    yield {
      place: isOfHandler ? (written?.place ?? second.place) : second.sent.place,
      text: `${attemptText(second.sent.step)} did not undo its step: ${effectText(first)}, and at ${time(second.atMs)} ${effectText(second)}`,
      advice: 'Check the receiver, the amount and the handler of the compensation.',
      actors: [first.to, second.to],
      evidence: [first, second],
      wrongChange: second,
      // A compensation may keep a fee.
      weight: 2.5,
    }
  }
}

/** By how much a message has changed each number. */
function stepsOf(one: Handled): { readonly one: Handled; readonly field: string; readonly step: number }[] {
  return one.changes
    .map(({ field, before = '0', after = '0' }) => ({ one, field, step: Number(after) - Number(before) }))
    .filter(({ step }) => !Number.isNaN(step))
}

function effectText(one: Handled): string {
  return `${messageText(one)}${placeText(one.sent?.place)} changed ${changesText(one.changes, 2)} in ${one.to}`
}

function* failedSteps({ runs, attempts }: Recording): Generator<Suspicion> {
  for (const run of runs)
    for (const { key, name, kind, status, reason, place } of run.steps) {
      if (status !== 'failed' || (kind !== 'step' && kind !== 'compensation')) continue
      const isCompensation = kind === 'compensation'
      const last = attempts.findLast(
        (one) => one.run === run.path && (one.isCompensation ? `compensation:${one.step}` : one.step) === key,
      )
      yield {
        place,
        text: `the ${isCompensation ? 'compensation of ' : ''}step "${name}" of ${run.path} has failed for good, and the run is ${run.status}: ${reason}`,
        advice: `If another attempt could have succeeded, check its ${isCompensation ? 'compensationRetry' : 'retry, and what catches its error'}.`,
        actors: [run.path],
        evidence: [...(last ? [last] : []), run],
        // Correct runs fail too.
        weight: isCompensation ? 2.5 : run.status === 'completed' ? 1.5 : -0.5,
      }
    }
}
