// Decides what an aborted run must undo next, and how it ends.
import { hasCompensation } from './steps/step-request.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { isOpen, parentMetadata } from './history.ts'
import type { FaultRecord } from '../../../runtime/faults/fault.ts'
import type { Execution } from './execution.ts'
import type { StepRequest } from './steps/step-request.ts'
import type { History, HistoryEvents, StepRecord } from './history.ts'
import type { RunLog } from './run-log.ts'

/** How the fault `compensation-failed` begins. The index of runs has the text of a fault, and not its code. */
export const compensationFailedText = 'Cannot undo'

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
  const lasting = lastingStep(history, execution)
  return lasting !== undefined && nextCompensation(log, execution) !== undefined ? lasting : undefined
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
function mayHaveEffect({ attempts, fault }: StepRecord): boolean {
  if (attempts === 0) return false
  if (fault === undefined || fault.outcome === 'unknown') return true
  return fault.code === 'workflow-broken' && fault.details?.['hasNoEffect'] !== true
}

/** The unfinished compensation of the step that took effect last. A run that completes undoes what its function has not seen. */
export function nextCompensation(log: RunLog, execution: Execution): StepRequest | undefined {
  const { steps, finished, abort } = log.history
  const unrecorded = execution.pending.filter(({ key }) => {
    const step = steps.get(key)
    return step?.blocked === 'unrecorded' || step?.hadEffect === true
  })
  for (const stepKey of [...finished, ...unrecorded.map(({ key }) => key)].toReversed()) {
    const key = `compensation:${stepKey}`
    const [request, step, compensation] = [
      execution.requests.get(stepKey),
      steps.get(stepKey),
      steps.get(key),
    ]
    if (request === undefined || step === undefined || !hasCompensation(request)) continue
    const isKept = abort === undefined && !execution.abandoned.has(stepKey)
    if ((step.status === 'failed' || isKept) && step.hadEffect !== true) continue
    if (compensation !== undefined && !isOpen(compensation)) continue
    const { name, options } = request
    return {
      key,
      name,
      kind: 'compensation',
      async run(context) {
        await (request.undo?.(context, step) ?? options.compensate?.(log.copy(step.result), context))
      },
      // A run that completes has no status in which it could owe a compensation.
      options: {
        ...options,
        retry:
          abort === undefined ? { attemptsMax: Infinity } : { attemptsMax: 10, ...options.compensationRetry },
      },
    }
  }
  return undefined
}

/** Includes the children that could not undo their own steps after this run was aborted. */
export function failedCompensations({ steps, finished, abort }: History): StepRecord[] {
  return finished
    .slice(abort?.visible)
    .map((key) => steps.get(key) as StepRecord)
    .filter(
      ({ kind, status, fault }) =>
        status === 'failed' && (kind === 'compensation' || fault?.code === 'compensation-failed'),
    )
}

/** A child that has nothing to undo does not pause for a lasting step, so its fault leaves that decision to its parent. */
function faultForParent(history: History, execution: Execution): FaultRecord | undefined {
  const { fault, metadata } = history
  if (fault === undefined) return undefined
  const hasLastingStep =
    metadata?.[parentMetadata] !== undefined && lastingStep(history, execution) !== undefined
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
      hint: 'Send "retry" once the cause is fixed, or delete the run and undo these steps manually; the status lists their faults.',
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
