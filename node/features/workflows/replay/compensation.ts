// Decides what an aborted run must undo next, and how it ends.
import { hasCompensation } from '../steps/step-request.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { isOpen, parentMetadata } from '../history/history.ts'
import { failedCompensations } from '../history/phase.ts'
import { rulesOf } from '../history/rules.ts'
import type { FaultRecord } from '../../../../runtime/faults/fault.ts'
import type { Execution } from './execution.ts'
import type { StepRequest } from '../steps/step-request.ts'
import type { History, HistoryEvents, StepRecord } from '../history/history.ts'
import type { RunLog } from '../history/run-log.ts'

/** How the fault `compensation-failed` begins. The index of runs has the text of a fault, and not its code. */
export const compensationFailedText = 'Cannot undo'

/** With the key of a step, the key of its compensation. */
export const compensationPrefix = 'compensation:'

/** Whether an aborted run can undo an unrecorded step, or need not. */
export function needsNoResult(execution: Execution, { key, blocked, kind }: StepRecord): boolean {
  const { options } = execution.requests.get(key) ?? {}
  return kind === 'step' && blocked === 'unrecorded' && (options?.compensate?.length ?? 0) === 0
}

/** The step about which an operator must decide before the run undoes anything, or ends. */
export function uncertainStep(log: RunLog, execution: Execution): StepRecord | undefined {
  const { history } = log
  const undecided = stepThatMayNeedUndoing(history, execution)
  if (undecided !== undefined) return undecided
  const lasting = lastingStep(history, execution) ?? effectsInTheWay(history, execution)[0]
  return lasting !== undefined && nextCompensation(log, execution) !== undefined ? lasting : undefined
}

/** The steps of an aborted run whose effects would stay, although an earlier or parallel step is about to be undone. */
export function effectsInTheWay(history: History, execution: Execution): StepRecord[] {
  const { abort, steps } = history
  if (abort === undefined || !rulesOf(history).pausesBehindEffects) return []
  if (steps.values().some(({ kind }) => kind === 'compensation')) return []
  const undone = stepsToUndo(history, execution).map(({ request }) => request)
  return effectsAfter(history, execution, undone.toArray())
}

/** The steps that would pause this run if it failed or were cancelled after them. Nothing follows its very last step. */
export function unguardedSteps(history: History, execution: Execution): StepRecord[] {
  const undoable = execution.inOrder.filter(
    (request) => hasCompensation(request) && history.steps.get(request.key)?.status === 'completed',
  )
  const lastKey = execution.pending.length === 0 ? history.finished.at(-1) : undefined
  return effectsAfter(history, execution, undoable).filter(({ key }) => key !== lastKey)
}

/** Whether a step has or may have had an effect that is not exempt, with or without a compensation. */
export function hasEffects(history: History, execution: Execution): boolean {
  if (!rulesOf(history).pausesBehindEffects) return false
  return history.steps.values().some((step) => {
    const request = execution.requests.get(step.key)
    if (request?.kind !== 'step' || request.options.needsCompensation === false) return false
    if (step.status === 'completed') return step.changedNothing !== true
    return mayHaveEffect(step) || step.fault?.details?.['hasLastingStep'] === true
  })
}

/** The lasting effects, except those that the function had seen before it requested any of these steps. */
function effectsAfter(
  history: History,
  execution: Execution,
  requests: readonly StepRequest[],
): StepRecord[] {
  if (requests.length === 0) return []
  const firstTurn = Math.min(...requests.map(({ key }) => execution.turnOf(key)))
  const earlier = new Set(history.finished.slice(0, firstTurn))
  return lastingEffects(history, execution).filter(({ key }) => !earlier.has(key))
}

/** The steps that have taken effect, have no compensation and need one, and about which no operator has decided. */
function lastingEffects({ steps }: History, execution: Execution): StepRecord[] {
  return [...steps.values()].filter(({ key, status, blocked, changedNothing, hadEffect }) => {
    const request = execution.requests.get(key)
    if (request?.kind !== 'step' || hadEffect !== undefined) return false
    if (hasCompensation(request) || request.options.needsCompensation === false) return false
    return status === 'completed' ? changedNothing !== true : blocked === 'unrecorded'
  })
}

/**
 * A step of an aborted run whose effect nothing would undo, although the function has not seen it succeed: its outcome
 * is unknown, or it has succeeded after the cancellation. Undoing the other steps could then refund what was paid out.
 */
export function lastingStep(
  { steps, finished, abort }: History,
  execution: Execution,
): StepRecord | undefined {
  if (abort === undefined || steps.values().some(({ kind }) => kind === 'compensation')) return undefined
  const late = new Set(abort.isCancelled ? finished.slice(abort.visible) : [])
  return steps.values().find((step) => {
    const request = execution.requests.get(step.key)
    if (request?.kind !== 'step' || step.status === 'running' || step.hadEffect !== undefined) return false
    const isCovered = request.options.needsCompensation === false
    if (request.isChild === true && step.status !== 'completed')
      return !isCovered && step.fault?.details?.['hasLastingStep'] === true
    if (isCovered || hasCompensation(request)) return false
    return step.status === 'completed' ? late.has(step.key) : mayHaveEffect(step)
  })
}

/** A step of a run that is aborted, or whose function has returned, that may or may not need its compensation. A child has settled that itself. */
function stepThatMayNeedUndoing({ steps, abort }: History, execution: Execution): StepRecord | undefined {
  const { requests, outcome } = execution
  if (abort === undefined && (outcome === undefined || 'error' in outcome)) return undefined
  const retried = abort === undefined ? execution.unstarted : []
  return steps.values().find((step) => {
    if (
      step.status === 'completed' ||
      step.status === 'running' ||
      step.hadEffect !== undefined ||
      !mayHaveEffect(step)
    )
      return false
    const request = requests.get(step.key)
    return (
      request !== undefined &&
      hasCompensation(request) &&
      request.isChild !== true &&
      !retried.includes(request)
    )
  })
}

/** An attempt that started may have had its effect, unless it was refused. One without a fault was interrupted. */
function mayHaveEffect({ attempts, fault, mayHaveActed }: StepRecord): boolean {
  if (attempts === 0) return false
  if (mayHaveActed === true || fault === undefined || fault.outcome === 'unknown') return true
  return fault.code === 'workflow-broken' && fault.details?.['hasNoEffect'] !== true
}

/** The steps whose compensation is unfinished, the latest first. A run that completes undoes what its function has not seen. */
function* stepsToUndo(
  { steps, finished, abort }: History,
  execution: Execution,
): Generator<{ readonly request: StepRequest; readonly step: StepRecord }, undefined> {
  const unrecorded = execution.pending.filter(({ key }) => {
    const step = steps.get(key)
    return step?.blocked === 'unrecorded' || step?.hadEffect === true
  })
  for (const key of [...finished, ...unrecorded.map((request) => request.key)].toReversed()) {
    const [request, step, compensation] = [
      execution.requests.get(key),
      steps.get(key),
      steps.get(compensationPrefix + key),
    ]
    if (request === undefined || step === undefined || !hasCompensation(request)) continue
    const isKept = abort === undefined && !execution.abandoned.has(key)
    if ((step.status === 'failed' || isKept) && step.hadEffect !== true) continue
    if (compensation === undefined || isOpen(compensation)) yield { request, step }
  }
}

/** The unfinished compensation of the step that took effect last. */
export function nextCompensation(log: RunLog, execution: Execution): StepRequest | undefined {
  const { value: next } = stepsToUndo(log.history, execution).next()
  if (next === undefined) return undefined
  const { request, step } = next
  const { name, options } = request
  return {
    key: compensationPrefix + step.key,
    name,
    kind: 'compensation',
    async run(context) {
      await (request.undo?.(context, step) ??
        options.compensate?.(log.copy((step.corrected ?? step).result), context))
    },
    // A run that completes has no status in which it could owe a compensation.
    options: {
      ...options,
      retry:
        log.history.abort === undefined
          ? { attemptsMax: Infinity }
          : { attemptsMax: 10, ...options.compensationRetry },
    },
  }
}

/** A function that has passed on its child's `compensation-failed` ends with the fault that this child has by now. */
function currentFault({ fault, steps }: History): FaultRecord | undefined {
  if (fault?.code !== 'compensation-failed') return fault
  return steps.values().find((step) => step.fault?.message === fault.message)?.resolvedFault ?? fault
}

/** A child that has nothing to undo does not pause for a lasting step, so its fault leaves that decision to its parent. */
function faultForParent(history: History, execution: Execution): FaultRecord | undefined {
  const { metadata } = history
  const fault = currentFault(history)
  if (fault === undefined) return undefined
  const hasLastingStep =
    metadata?.[parentMetadata] !== undefined &&
    (history.hasEarlierEffects === true ||
      lastingStep(history, execution) !== undefined ||
      (rulesOf(history).pausesBehindEffects && lastingEffects(history, execution).length > 0))
  if (hasLastingStep === (fault.details?.['hasLastingStep'] === true)) return fault
  return { ...fault, details: { ...fault.details, hasLastingStep } }
}

export function endAfterCompensation(
  history: History,
  execution: Execution,
  path: string,
): HistoryEvents['ended'] {
  const { abort } = history
  const fault = faultForParent(history, execution)
  const failed = failedCompensations(history)
  if (failed.length === 0)
    return {
      status: abort?.isCancelled === true || history.endsCancelled === true ? 'cancelled' : 'failed',
      fault,
    }
  const names = failed.map(({ name }) => `"${name}"`).join(', ')
  const incomplete = new Fault(
    'compensation-failed',
    `${compensationFailedText} ${names} of "${path}": every attempt failed`,
    {
      hint: 'Send "retry" once the cause is fixed, or undo these steps by hand and send "resume" with { undone: true }; the status lists their faults.',
      details: { reason: fault },
    },
  )
  return { status: 'failed', fault: incomplete.toJSON() }
}

/** The compensations of an ended run that have failed without a refusal. They are tried again until they succeed. */
export function stuckCompensations(history: History): StepRecord[] {
  if (history.status !== 'failed' || history.fault?.code !== 'compensation-failed') return []
  return failedCompensations(history).filter(
    ({ kind, fault }) => kind === 'compensation' && fault?.outcome === 'unknown',
  )
}
