// Derives from a run's history what it waits for. Its status, the list of stuck work and each action of an operator
// switch on this phase. The phase is not stored, so the runs of earlier releases have one too.
import { isActive } from './history.ts'
import type { FaultRecord } from '../../../../runtime/faults/fault-class.ts'
import type { History, StepRecord } from './history.ts'

/**
 * What is known of the step for which an aborted run waits.
 * `undoable`: its outcome is unknown, and it has a compensation · `lasting`: its outcome is unknown, and it has none ·
 * `late`: it has succeeded after the cancellation, and has none · `done`: it had succeeded before, and has none.
 */
export type StepEffect = 'undoable' | 'lasting' | 'late' | 'done'

export type RunPhase =
  /** `active` includes a run that undoes its steps, and one that waits for a signal, a timer or a queue. */
  | { readonly kind: 'new' | 'active' | 'ended' }
  /** By an operator, or because the code computes another payload for a recorded ask. */
  | { readonly kind: 'paused' | 'changed-ask'; readonly fault: FaultRecord }
  /** The code has a bug, in `step` if there is one, or does not match the history. */
  | { readonly kind: 'needs-fix'; readonly fault: FaultRecord; readonly step: StepRecord | undefined }
  /** The step took effect, and has no result that can be recorded. */
  | { readonly kind: 'needs-result'; readonly fault: FaultRecord; readonly step: StepRecord | undefined }
  | {
      readonly kind: 'needs-outcome'
      readonly fault: FaultRecord
      readonly step: StepRecord | undefined
      readonly effect: StepEffect
    }
  /** A compensation has a bug and is `retried` or `blocked`, or it has `failed` for good and the run has ended. */
  | {
      readonly kind: 'undo-failing'
      readonly fault: FaultRecord
      readonly step: StepRecord
      readonly progress: 'retried' | 'blocked' | 'failed'
    }

export function phaseOf(history: History): RunPhase {
  const { status, divergence: fault, steps } = history
  if (status === 'new') return { kind: 'new' }
  if (!isActive(history)) return endedPhase(history)
  if (fault === undefined) {
    const step = status === 'compensating' ? steps.values().find(isRetriedAfterBug) : undefined
    return step?.fault === undefined
      ? { kind: 'active' }
      : { kind: 'undo-failing', fault: step.fault, step, progress: 'retried' }
  }
  if (fault.code === 'workflow-paused') return { kind: 'paused', fault }
  if (fault.code === 'step-uncertain')
    return { kind: 'needs-outcome', fault, step: uncertainStepOf(history, fault), effect: effectOf(fault) }
  if (fault.details?.['isChangedAsk'] === true) return { kind: 'changed-ask', fault }
  // Such a fault is a copy of its step's, and has no key of that step.
  const step = steps.values().find((one) => one.blocked !== undefined && one.fault?.message === fault.message)
  if (fault.code === 'step-unrecorded') return { kind: 'needs-result', fault, step }
  if (step?.kind === 'compensation') return { kind: 'undo-failing', fault, step, progress: 'blocked' }
  return { kind: 'needs-fix', fault, step }
}

/** Whether other code would let the run continue, so that it must look again from time to time. */
export function awaitsOtherCode(phase: RunPhase): boolean {
  if (phase.kind === 'undo-failing') return phase.progress === 'blocked'
  return phase.kind === 'needs-fix' || phase.kind === 'changed-ask'
}

/** Includes the children that could not undo their own steps after this run was aborted. */
export function failedCompensations({ steps, finished, abort }: History): StepRecord[] {
  return finished
    .slice(abort?.visible)
    .map((key) => steps.get(key) as StepRecord)
    .filter(
      ({ kind, status, fault, resolvedFault }) =>
        status === 'failed' &&
        (kind === 'compensation' || (resolvedFault ?? fault)?.code === 'compensation-failed'),
    )
}

function endedPhase(history: History): RunPhase {
  const { status, fault } = history
  if (status !== 'failed' || fault?.code !== 'compensation-failed') return { kind: 'ended' }
  const [step] = failedCompensations(history)
  return step === undefined ? { kind: 'ended' } : { kind: 'undo-failing', fault, step, progress: 'failed' }
}

function isRetriedAfterBug({ status, hasBug }: StepRecord): boolean {
  return status === 'waiting' && hasBug === true
}

function effectOf({ details = {} }: FaultRecord): StepEffect {
  if (details['isLate'] === true) return 'late'
  if (details['isDone'] === true) return 'done'
  return details['isLasting'] === true ? 'lasting' : 'undoable'
}

function uncertainStepOf({ steps }: History, { details, message }: FaultRecord): StepRecord | undefined {
  const key = details?.['step']
  if (typeof key === 'string') return steps.get(key)
  // Before format level 10, only the message names the step.
  return steps
    .values()
    .find(
      ({ name, status, hadEffect }) =>
        status !== 'completed' && hadEffect === undefined && message.startsWith(`The step "${name}" `),
    )
}
