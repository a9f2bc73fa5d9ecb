// Checks whether a workflow function can replay a stored history, without running any step.
import {
  askMoved,
  isBugInBody,
  patchMissing,
  workflowBroken,
  workflowDiverged,
  askChanged,
} from '../faults.ts'
import { Replayer, alteredAskOf } from './replayer.ts'
import { wasNeverDelivered } from '../history/history.ts'
import { unguardedSteps } from './compensation.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { Fault } from '../../../../runtime/faults/fault.ts'
import type { History } from '../history/history.ts'
import type { WorkflowBody } from './replayer.ts'

export interface StoredRun {
  readonly path: string
  readonly history: History
  readonly copy: <T>(value: T) => T
}

/** @returns the fault that would pause the run */
export async function replayFault(
  body: WorkflowBody,
  run: StoredRun,
  clock: Clock,
): Promise<Fault | undefined> {
  const { path, history } = run
  if (history.steps.size === 0) return undefined
  const replayer = new Replayer(run, body, clock, { path, rejected() {} })
  const execution = await replayer.replay()
  const { outcome } = execution
  if (outcome !== undefined && 'error' in outcome && isBugInBody(outcome.error))
    return workflowBroken(path, 'its function', outcome.error)
  const missing = replayer.missingStep(execution)
  if (missing !== undefined && wasNeverDelivered(missing)) {
    const steps = new Map([...history.steps].filter(([key]) => key !== missing.key))
    return await replayFault(body, { ...run, history: { ...history, steps } }, clock)
  }
  if (history.abort === undefined && execution.movedAsk !== undefined)
    return askMoved(path, execution.movedAsk.name)
  const altered = missing === undefined ? alteredAskOf(history, execution) : undefined
  if (altered !== undefined) return askChanged(path, altered.name)
  const patch = replayer.missingPatch(execution)
  if (missing === undefined && patch !== undefined) return patchMissing(path, patch)
  return (
    missing &&
    workflowDiverged(
      path,
      `its history has the ${missing.kind} "${missing.name}", which the code does not reach`,
      `the ${missing.kind} "${missing.name}"`,
    )
  )
}

/** The names of the steps behind which a new run of this code would not undo anything by itself. */
export async function unguardedStepNames(
  body: WorkflowBody,
  run: StoredRun,
  clock: Clock,
): Promise<string[]> {
  if (run.history.steps.size < 2) return []
  const execution = await new Replayer(run, body, clock, { path: run.path, rejected() {} }).replay()
  return unguardedSteps(run.history, execution).map(({ name }) => name)
}
