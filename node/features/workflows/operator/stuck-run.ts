// Decides whether a run is stuck work, and how it is listed.
import { stuckFaultOf } from '../../../../runtime/durable/reliable/stuck-work.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { stuckCompensations } from '../replay/compensation.ts'
import { phaseOf } from '../history/phase.ts'
import type { StuckItem } from '../../../../runtime/contracts/stuck.ts'
import type { FaultRecord } from '../../../../runtime/faults/fault.ts'
import type { History, StepRecord } from '../history/history.ts'

export interface StuckRun {
  readonly item: StuckItem
  /** The key of a step that is attempted again every minute, and stays stuck until an attempt ends well. */
  readonly retriedStep: string | undefined
}

/** A run that waits for a signal, or that an operator has paused, is not stuck. */
export function stuckRunOf(history: History): StuckRun | undefined {
  const [undoing] = stuckCompensations(history)
  if (undoing?.fault !== undefined)
    return { item: itemOf(undoing.name, undoing.fault), retriedStep: undoing.key }
  const phase = phaseOf(history)
  switch (phase.kind) {
    case 'needs-result':
    case 'needs-outcome':
      return decisionAbout(phase.step, phase.fault)
    case 'changed-ask':
      return decisionAbout(undefined, phase.fault)
    case 'needs-fix':
      return waitForFix(phase.step, phase.fault)
    case 'undo-failing':
      if (phase.progress === 'retried')
        return { item: itemOf(phase.step.name, phase.fault), retriedStep: phase.step.key }
      return (phase.progress === 'failed' ? decisionAbout : waitForFix)(phase.step, phase.fault)
    default:
      return undefined
  }
}

/** Whether `retry` can go on from the step for which an aborted run waits. Nothing has been undone then. */
export function mayRepeatUncertain(history: History): boolean {
  const { abort, isCancelledLate } = history
  const phase = phaseOf(history)
  if (phase.kind !== 'needs-outcome') return false
  if (phase.effect === 'late' || (phase.effect === 'done' && abort?.isCancelled === true)) return true
  return abort?.isCancelled === false && isCancelledLate !== true
}

function waitForFix(step: StepRecord | undefined, fault: FaultRecord): StuckRun {
  const { key, name = '(function)', target } = step ?? {}
  return {
    item: { ...itemOf(name, fault), receivers: target?.split(', ') },
    retriedStep: target === undefined ? undefined : key,
  }
}

function decisionAbout(step: StepRecord | undefined, fault: FaultRecord): StuckRun {
  return { item: { ...itemOf(step?.name ?? '(step)', fault), needsDecision: true }, retriedStep: undefined }
}

function itemOf(name: string, fault: FaultRecord): StuckItem {
  return { kind: 'run', key: '', number: 0, name, fault: stuckFaultOf(Fault.from(fault)) }
}
