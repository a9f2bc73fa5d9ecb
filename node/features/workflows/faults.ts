// The limits and faults of workflows, and which errors are bugs in their code.
import { publishIfBug } from '../../../runtime/faults/bug-reports.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { isBug } from '../../../runtime/faults/app-faults.ts'
import { sourceOf } from '../../../runtime/faults/fault-source.ts'
import { describeThrown } from '../../../runtime/faults/thrown.ts'
import { stackHead, thrownLine } from '../../../runtime/faults/stack-head.ts'
import type { FaultRecord } from '../../../runtime/faults/fault.ts'
import type { StepRecord } from './history/history.ts'

/** Steps, sleeps and waits of one workflow run, and also its stored signals. */
export const workflowStepsMax = 10_000
/** Characters in the name of a workflow step or signal, and in a signal's id. */
export const workflowNameMax = 200

export function checkWorkflowName(subject: string, name: unknown): void {
  if (typeof name === 'string' && name !== '' && name.length <= workflowNameMax && name.isWellFormed()) return
  throw workflowInvalid(`${subject} is not a string of 1 to ${workflowNameMax} characters`)
}

/** @param isMistake whether only a bug gives this argument, so that the run pauses instead of failing */
export function workflowInvalid(problem: string, isMistake = false): Fault {
  return new Fault('workflow-invalid', `Cannot run the workflow: ${problem}`, {
    hint: 'See docs/build/workflows.md for the arguments and their limits.',
    details: isMistake ? { isMistake } : undefined,
  })
}

export function workflowFull(items: string): Fault {
  return new Fault('workflow-full', `Cannot extend the workflow: it has ${workflowStepsMax} ${items}`, {
    hint: 'Split the work over several runs.',
  })
}

export function workflowUnknown(path: string): Fault {
  return new Fault(
    'workflow-unknown',
    `Cannot find the run "${path}": it was never started, or has been deleted`,
    {
      hint: 'Check the key, or send "start" first.',
    },
  )
}

export function workflowEnded(attempt: string, path: string, status: string): Fault {
  return new Fault('workflow-ended', `Cannot ${attempt} "${path}": its status is ${status}`, {
    hint: 'Start a new run under another key.',
  })
}

export function workflowDiverged(path: string, problem: string, place?: string): Fault {
  return new Fault('workflow-diverged', `Cannot continue "${path}": ${problem}`, {
    hint: 'Deploy code that matches the history and has all its effects in steps. The run then continues.',
    details: place === undefined ? undefined : { place },
  })
}

export function patchMissing(path: string, name: string): Fault {
  return workflowDiverged(
    path,
    `it has taken the patch "${name}", which the code does not have`,
    `the patch "${name}"`,
  )
}

const brokenHint = 'Roll back or fix the code, and the run continues. To give up and compensate, cancel it.'

export const brokenUndoHint =
  'Fix the code, and the run continues. Or send "resume" with { correctedResult } to try again with that result of the step, or with { undone: true } once you have undone it by hand.'

/** @param subject the code that failed: `its function` */
export function workflowBroken(path: string, subject: string, error: unknown): Fault {
  const reference = publishIfBug(error, 'workflow-broken')
  const { name, message } = describeThrown(error)
  const problem = Fault.is(error)
    ? `returned a result that cannot be recorded. ${message}`
    : `threw ${name}: ${message}`
  return new Fault('workflow-broken', `Cannot continue "${path}": ${subject} ${problem}`, {
    hint: brokenHint,
    details: {
      stack: Fault.is(error) ? [] : stackHead(error),
      line: thrownLine(error),
      ...(reference && { reference }),
    },
    cause: error,
  })
}

/** A handler that a step has asked has a bug, or does not exist in the loaded release. */
export function receiverBroken(path: string, subject: string, fault: Fault): Fault {
  return new Fault('workflow-broken', `Cannot continue "${path}": ${subject} met a bug. ${fault.message}`, {
    hint: brokenHint,
    details: { failure: fault.code, line: fault.details?.['line'], hasNoEffect: fault.outcome === 'known' },
  })
}

export function childRepeated(path: string, conflict: Fault): Fault {
  return new Fault('workflow-broken', `Cannot continue "${path}". ${conflict.message}`, {
    hint: 'Send "resume" with that child\'s result as { result }, or cancel the run. Give each child its own key.',
    details: { failure: conflict.code, hasNoEffect: true },
  })
}

export function stepUnrecorded(name: string, cause: Fault): Fault {
  return new Fault(
    'step-unrecorded',
    `The step "${name}" took effect, but has no result to record. ${cause.message}`,
    {
      hint: 'Send "resume" with { result } to supply one, or fix the step and send "resume" to run it again.',
      cause,
    },
  )
}

export function stepUncertain({ key, name, fault }: StepRecord): Fault {
  return new Fault(
    'step-uncertain',
    `The step "${name}" may have taken effect, and would then have to be undone. ${fault?.message ?? 'Its last attempt was interrupted'}`,
    {
      hint: 'Check its effect. Send "resume" with { result } to compensate it, or with { forget: true } if it had none.',
      details: { step: key },
    },
  )
}

export function stepEnded(name: string): Fault {
  return new Fault('step-timeout', `An operator has ended the hung step "${name}"`, {
    hint: 'Give the step a timeoutMs, and make it idempotent.',
    outcome: 'unknown',
  })
}

/** @param cause why the run has to undo its steps */
export function stepDone({ key, name }: StepRecord, cause: FaultRecord | undefined): Fault {
  return new Fault(
    'step-uncertain',
    `The step "${name}" has taken effect and cannot be undone, so the run has not undone its other steps. ${cause?.message ?? ''}`,
    {
      hint: 'Send "retry" to go on, "resume" with { end: true } to end the run as it is, or with { forget: true } to undo the other steps. If the effect may stay, give the step needsCompensation: false.',
      details: { step: key, isLasting: true, isDone: true },
    },
  )
}

export function askChanged(path: string, name: string): Fault {
  return new Fault(
    'workflow-diverged',
    `Cannot continue "${path}": the code now sends another payload in the step "${name}" than the run has sent`,
    {
      hint: 'Roll the code back, or send "resume" with { accept: true } to go on with the recorded result. Keep the time and random values out of the payload.',
      details: { place: `the step "${name}"`, isChangedAsk: true },
    },
  )
}

export function stepLasting({ key, name, status, fault }: StepRecord): Fault {
  const isLate = status === 'completed'
  const problem = isLate
    ? 'has succeeded after the cancellation, and cannot be undone'
    : `may have taken effect, and cannot be undone. ${fault?.message ?? 'Its last attempt was interrupted'}`
  const remedy = isLate
    ? 'Send "retry" to complete the run after all'
    : 'Check its effect. Send "resume" with { result } to continue the run from that step, which withdraws a cancellation'
  return new Fault('step-uncertain', `The step "${name}" ${problem}`, {
    hint: `${remedy}, or "resume" with { forget: true } to undo the other steps.`,
    details: { step: key, isLasting: true, isLate },
  })
}

export function decisionMissing(attempt: string, path: string, { message, hint }: FaultRecord): Fault {
  return new Fault(
    'retry-conflict',
    `Cannot ${attempt} "${path}": it needs the outcome of a step. ${message}`,
    { hint },
  )
}

export function startConflict(path: string, problem: string): Fault {
  return new Fault('key-reused', `Cannot start "${path}": it was already started ${problem}`, {
    hint: 'Use a new key for a new run. Send "status" to read an existing one.',
  })
}

export function runActive(path: string): Fault {
  return new Fault('delete-conflict', `Cannot delete "${path}": it has not ended`, {
    hint: 'Cancel it first, so that its steps are compensated.',
  })
}

export function runUnreported(path: string): Fault {
  return new Fault('delete-conflict', `Cannot delete "${path}": a parent has not received its result yet`, {
    hint: 'Try again later.',
  })
}

/** Includes the wrong arguments of `flow` that only a mistake gives, such as an undefined key or a delay of NaN. */
export function isBugInBody(error: unknown): boolean {
  if (!Fault.is(error)) return isBug(error)
  const isOfArgument = error.code === 'name-invalid' || error.code === 'workflow-invalid'
  return isOfArgument && sourceOf(error) === 'troupe' && error.details?.['isMistake'] === true
}

export function askMoved(path: string, name: string): Fault {
  return workflowDiverged(
    path,
    `the code has moved the step "${name}": another ask of that name now has its place`,
    `the step "${name}"`,
  )
}
