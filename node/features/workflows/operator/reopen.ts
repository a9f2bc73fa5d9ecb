// Decides where a paused or failed run continues.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { failedCompensations } from '../history/phase.ts'
import type { FaultRecord } from '../../../../runtime/faults/fault.ts'
import type { History, HistoryEvents, StepRecord } from '../history/history.ts'

/** The step, due now and with its full number of attempts. */
export function reopened(step: StepRecord, nowMs: number): StepRecord {
  return {
    ...step,
    status: 'waiting',
    dueMs: nowMs,
    blocked: undefined,
    attemptsBefore: step.attempts,
    outages: undefined,
    ...(step.cancellation && { cancellation: undefined }),
  }
}

/** @throws {Fault} `retry-conflict` */
export function retryOf(history: History, path: string, nowMs: number): HistoryEvents['retried'] {
  const { status, steps, finished, abort, fault } = history
  if (status === 'cancelled' || abort === undefined) throw retryConflict(path, `its status is ${status}`)
  const failed = failedCompensations(history)
  if (failed.length > 0) {
    const reason = abort.fault ?? (fault?.details?.['reason'] as FaultRecord | undefined)
    return { status: 'compensating', steps: failed.map((step) => reopened(step, nowMs)), fault: reason }
  }
  const undone = steps.values().find(({ kind }) => kind === 'compensation')
  if (undone?.status === 'cancelled')
    throw retryConflict(path, `it was ended while it undid its step "${undone.name}"`)
  if (undone !== undefined) throw retryConflict(path, `its step "${undone.name}" was compensated`)
  // Unless it was cancelled, the function failed on the last outcome that it saw. It has not seen the later ones.
  const seen = abort.isCancelled ? abort.visible : Math.max(0, abort.visible - 1)
  const unseen = finished.slice(seen).map((key) => steps.get(key) as StepRecord)
  const again = unseen.filter((step) => step.kind === 'step' && step.status === 'failed')
  return { status: 'running', steps: again.map((step) => reopened(step, nowMs)), fault: undefined }
}

export function retryConflict(path: string, problem: string): Fault {
  return new Fault('retry-conflict', `Cannot retry "${path}": ${problem}`, {
    hint: 'Start a new run under another key.',
  })
}
