// Finds calls of `flow` that Troupe has refused, keys that were used twice, signals that were not taken, and runs that wait.
import { inspect } from 'node:util'
import { faultRowOf } from '../../../../../runtime/faults/fault-table.ts'
import { messageText, placeText, tookEffect } from '../recording.ts'
import type { Recording, Run, Step } from '../recording.ts'
import type { Finder, Suspicion, TimeText } from './suspicion.ts'

export const runFinders: readonly Finder[] = [
  refusedCalls,
  sharedChildren,
  ignoredStarts,
  unusedSignals,
  pausedRuns,
  unfinishedRuns,
]

/** These only wrap the app's own error or pass on its decision. Other causes cover them. */
const passedOn: ReadonlySet<string> = new Set([
  'step-failed',
  'handler-failed',
  'compensation-failed',
  'workflow-failed',
  'workflow-cancelled',
])
/** Correct runs meet these too. */
const timeouts: ReadonlySet<string> = new Set(['signal-timeout', 'step-timeout'])

function isOfRuntime(code: string | undefined): code is string {
  return code !== undefined && !passedOn.has(code) && faultRowOf(code) !== undefined
}

function* refusedCalls(recording: Recording, time: TimeText): Generator<Suspicion> {
  const { runs } = recording
  const byPath = new Map(runs.map((run) => [run.path, run]))
  const calls = childCallsOf(runs)
  for (const run of runs) {
    const { path, status, steps } = run
    const suspicion = (code: string): Pick<Suspicion, 'actors' | 'evidence' | 'weight'> => ({
      actors: actorsOf(run, recording),
      evidence: [run],
      weight: (timeouts.has(code) ? 0.75 : 2.5) + Number(status !== 'completed'),
    })
    const refused = steps.filter((step) => step.status === 'failed' && isOfRuntime(step.faultCode))
    for (const step of refused) {
      const { name, place, faultCode = '', reason, hint = '', child } = step
      // The child's own call is the cause.
      if (byPath.get(child ?? '')?.faultCode === faultCode) continue
      const other = calls.find(
        (one) => one.step.child === child && one.step !== step && one.step.faultCode !== faultCode,
      )
      const taken =
        other === undefined || (other.run === run && other.step.place === place)
          ? ''
          : `. ${other.run.path}${placeText(other.step.place)} has used that key too`
      yield {
        ...suspicion(faultCode),
        place,
        text: `the call "${name}" of ${path} failed with ${faultCode}, and the run is ${status}: ${reason}${taken}`,
        advice: hint,
      }
    }
    if (isOfRuntime(run.faultCode) && !steps.some(({ faultCode }) => faultCode === run.faultCode))
      yield {
        ...suspicion(run.faultCode),
        place: run.thrownAt,
        text: `${path} failed with ${run.faultCode} at ${time(run.atMs)}: ${run.reason}`,
        advice: run.hint ?? '',
      }
  }
}

/** The run, its children, and the entities that they have asked. */
function actorsOf({ path, steps }: Run, { sent }: Recording): string[] {
  const own = new Set([path, ...steps.flatMap(({ child }) => child ?? [])])
  const asked = sent.filter(({ kind, from }) => kind === 'ask' && own.has(from)).map(({ to }) => to)
  return [...new Set([...own, ...asked])]
}

function childCallsOf(runs: readonly Run[]): { readonly run: Run; readonly step: Step }[] {
  return runs.flatMap((run) => run.steps.filter(({ isChild }) => isChild).map((step) => ({ run, step })))
}

function* sharedChildren(recording: Recording): Generator<Suspicion> {
  const { runs } = recording
  const calls = childCallsOf(runs).filter(({ step }) => step.faultCode !== 'child-conflict')
  for (const [child = '', [first, ...rest]] of Map.groupBy(calls, ({ step }) => step.child))
    for (const { run, step } of rest) {
      if (first === undefined) continue
      yield {
        place: step.place,
        text: `${run.path} called the child ${child}, which ${first.run.path}${placeText(first.step.place)} has called too, so it ran once for both calls`,
        advice: 'Calls with the same key and input share one child. Give each child its own key.',
        actors: actorsOf(run, recording),
        evidence: [...runs.filter(({ path }) => path === child), run],
        // Runs may share a child on purpose.
        weight: first.run === run ? 3 : 2,
      }
    }
}

function* ignoredStarts({ runs, handled }: Recording, time: TimeText): Generator<Suspicion> {
  const inputs = new Map(runs.map(({ path, input }) => [path, input]))
  for (const one of handled) {
    const input = inputs.get(one.to)
    const { sent } = one
    if (one.name !== 'start' || input === undefined || input.digest === one.digest) continue
    if (sent === undefined || sent.isFromTest) continue
    yield {
      place: sent.place,
      text: `${messageText(one)} from ${sent.from} did nothing at ${time(one.atMs)}, because ${one.to} had been started with ${input.text}`,
      advice: 'A key is one run, and a start with another input is refused. Give each run its own key.',
      actors: [one.to, sent.from],
      evidence: [...(sent.parent ? [sent.parent] : []), ...runs.filter(({ path }) => path === one.to)],
      weight: 2.75,
    }
  }
}

function* unusedSignals(recording: Recording): Generator<Suspicion> {
  for (const run of recording.runs) {
    const [unused] = run.signals
    const wait = run.steps.findLast(({ kind, status }) => kind === 'signal' && status !== 'completed')
    if (unused === undefined || wait === undefined || wait.name.split(' | ').includes(unused)) continue
    const signal = recording.handled.find(
      ({ to, name, payload }) =>
        to === run.path && name === 'signal' && payload.get('name') === inspect(unused),
    )
    yield {
      place: wait.place,
      text: `${run.path} has waited in vain for the signal "${wait.name}", and has never taken the signal "${unused}"${placeText(signal?.sent?.place)}`,
      advice: 'Check the names of the signals, and the order of the waits.',
      actors: actorsOf(run, recording),
      evidence: [run],
      weight: 2.5,
    }
  }
}

function* pausedRuns(recording: Recording): Generator<Suspicion> {
  for (const run of recording.runs) {
    const { divergence } = run
    if (divergence?.code !== 'step-uncertain') continue
    yield {
      place: run.steps.find(({ key }) => key === divergence.details?.['step'])?.place,
      text: `${run.path} is paused: ${divergence.message}`,
      advice: 'Give each step with an effect a compensate, also in a child, or needsCompensation: false.',
      actors: actorsOf(run, recording),
      evidence: [run],
      weight: 2.5,
    }
  }
}

function* unfinishedRuns(recording: Recording): Generator<Suspicion> {
  for (const run of recording.runs) {
    const step = run.steps.findLast(({ kind, status }) => kind === 'sleep' && status !== 'completed')
    if (run.status !== 'running' || step === undefined) continue
    yield {
      place: step.place,
      text: `${run.path} was still in its sleep "${step.name}" when the check began`,
      advice: 'Let the workload wait for the end of each run that the check depends on.',
      actors: actorsOf(run, recording),
      evidence: [
        ...recording.handled.filter((one) => one.sent?.from === run.path && tookEffect(one)).slice(-1),
        run,
      ],
      // Runs often sleep on purpose.
      weight: 0.5,
    }
  }
}
