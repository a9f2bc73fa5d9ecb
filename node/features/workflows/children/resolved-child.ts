// Ends a parent's `compensation-failed` when its child reports that the compensation has succeeded or was resolved.
import { hasEnded } from '../history/history.ts'
import type { ChildReport } from './child.ts'
import type { FaultRecord } from '../../../../runtime/faults/fault.ts'
import type { History } from '../history/history.ts'
import type { RunLog } from '../history/run-log.ts'

export function resolvesChild(history: History, { runId, key, fault }: ChildReport): boolean {
  const step = history.steps.get(key)
  if (history.runId !== runId || step?.status !== 'failed' || fault === undefined) return false
  return (
    (step.resolvedFault ?? step.fault)?.code === 'compensation-failed' && fault.code !== 'compensation-failed'
  )
}

/** A run that has ended with that fault is reopened, so that the driver decides its end again. It repeats no step. */
export function recordResolvedChild(log: RunLog, { key, fault }: ChildReport): void {
  log.record('stepSettled', { key, resolvedFault: fault as FaultRecord })
  const { abort, fault: own } = log.history
  if (!hasEnded(log.history) || own?.code !== 'compensation-failed') return
  const reason = abort?.fault ?? (own.details?.['reason'] as FaultRecord | undefined) ?? own
  log.record('retried', { status: 'compensating', steps: [], fault: reason })
}
