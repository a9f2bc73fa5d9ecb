// Finds errors that the app has swallowed, and runs that have left an effect behind.
import {
  attemptText,
  callText,
  isRead,
  messageKey,
  messageText,
  tookEffect,
  uncompensated,
  wasRefused,
} from '../recording.ts'
import type { Recording, Sent } from '../recording.ts'
import type { Finder, Suspicion, TimeText } from './suspicion.ts'

export const stepFinders: readonly Finder[] = [swallowedErrors, missingCompensations, failedSteps]

/** Whether the step or handler that made a failed request has succeeded all the same. */
export function isSwallowed({ failure, step, parent }: Sent): boolean {
  if (failure === undefined) return false
  if (step !== undefined) return step.outcome === 'returned'
  return parent?.outcome === 'returned' && !parent.isLost && parent.actor !== 'built-in'
}

function* swallowedErrors({ sent }: Recording, time: TimeText): Generator<Suspicion> {
  const requests = sent.filter(({ kind }) => kind === 'call' || kind === 'ask')
  for (const equal of Map.groupBy(requests, (one) => `${one.from} ${messageKey(one)}`).values()) {
    // Only the last of its repetitions counts.
    for (const one of new Map(equal.map((each) => [each.step ?? each.parent, each])).values()) {
      if (!isSwallowed(one)) continue
      const { step, parent, kind, failure } = one
      const owner = step
        ? attemptText(step)
        : `the handler of ${parent && messageText(parent)} in ${one.from}`
      const request =
        kind === 'call' ? `outside call ${callText(one)}` : `ask ${messageText(one)} to ${one.to}`
      // An app often expects a refusal, and can do without a read.
      const isExpected = wasRefused(one) || failure?.startsWith('status 4') === true || isRead(one)
      yield {
        place: one.place,
        text: `${owner} succeeded although its ${request} at ${time(one.atMs)} had failed (${failure})`,
        advice: 'The error was caught or ignored, so nothing repeats the work. Let it be thrown.',
        actors: kind === 'call' ? [one.from] : [one.from, one.to],
        evidence: [...(step ? [step] : []), ...(parent ? [parent] : []), one],
        weight: isExpected ? 1.25 : 3,
      }
    }
  }
}

function* missingCompensations({ runs, sent, handled }: Recording, time: TimeText): Generator<Suspicion> {
  const effects = new Map(handled.filter(tookEffect).map((one) => [one.sent, one]))
  const writes = Map.groupBy(
    sent.filter((one) => (one.kind === 'call' ? !one.isUndelivered && !isRead(one) : effects.has(one))),
    ({ step }) => `${step?.run} ${step?.step}`,
  )
  for (const run of runs)
    for (const { key, name, place } of uncompensated(run)) {
      const own = writes.get(`${run.path} ${key}`) ?? []
      yield {
        place,
        text: `${run.path} ended as ${run.status} at ${time(run.atMs)}, and its completed step "${name}" has no compensation`,
        advice: 'A step without `compensate` is never undone.',
        actors: [run.path, ...own.filter(({ kind }) => kind !== 'call').map(({ to }) => to)],
        evidence: [...own.slice(-1).map((one) => effects.get(one) ?? one), run],
        // The run may have sent a notice, or the step may only have read.
        weight: own.length > 0 ? 1.75 : -0.5,
      }
    }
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
