// Decides whether a run is stuck work, and how it is listed.
import { stuckFaultOf } from '../../../runtime/durable/reliable/stuck-work.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { failedCompensations, stuckCompensations } from './compensation.ts'
import { awaitsFix, isActive } from './history.ts'
import type { StuckItem } from '../../../runtime/contracts/stuck.ts'
import type { FaultRecord } from '../../../runtime/faults/fault.ts'
import type { History, StepRecord } from './history.ts'

export interface StuckRun {
  readonly item: StuckItem
  /** The key of a step that is attempted again every minute, and stays stuck until an attempt ends well. */
  readonly retriedStep: string | undefined
}

/** A run that waits for a signal, or that an operator has paused, is not stuck. */
export function stuckRunOf(history: History): StuckRun | undefined {
  const { divergence, fault, status, steps } = history
  const [undoing] = stuckCompensations(history)
  if (undoing?.fault !== undefined)
    return { item: itemOf(undoing.name, undoing.fault), retriedStep: undoing.key }
  if (status === 'failed' && fault?.code === 'compensation-failed')
    return decisionAbout(failedCompensations(history)[0], fault)
  if (divergence === undefined || !isActive(history) || divergence.code === 'workflow-paused')
    return undefined
  const blocked = steps.values().find((step) => step.blocked !== undefined)
  if (!awaitsFix(history)) return decisionAbout(undecidedStep(history) ?? blocked, divergence)
  const { key, name = '(function)', target } = blocked ?? {}
  return {
    item: { ...itemOf(name, divergence), receivers: target?.split(', ') },
    retriedStep: target === undefined ? undefined : key,
  }
}

/** The step whose outcome an operator must supply. */
export function undecidedStep(history: History): StepRecord | undefined {
  const { divergence, steps } = history
  if (!isActive(history)) return undefined
  if (divergence?.code === 'step-unrecorded')
    return steps
      .values()
      .find(({ blocked, fault }) => blocked !== undefined && fault?.message === divergence.message)
  if (divergence?.code !== 'step-uncertain') return undefined
  const key = divergence.details?.['step']
  if (typeof key === 'string') return steps.get(key)
  // Before format level 10, only the message names the step.
  return steps
    .values()
    .find(
      ({ name, status, hadEffect }) =>
        status !== 'completed' &&
        hadEffect === undefined &&
        divergence.message.startsWith(`The step "${name}" `),
    )
}

/** Whether `retry` can go on from a step with an unknown outcome. Nothing has been undone then. */
export function mayRepeatUncertain({ divergence, abort, isCancelledLate }: History): boolean {
  if (divergence?.code !== 'step-uncertain') return false
  return divergence.details?.['isLate'] === true || (abort?.isCancelled === false && isCancelledLate !== true)
}

function decisionAbout(step: StepRecord | undefined, fault: FaultRecord): StuckRun {
  return { item: { ...itemOf(step?.name ?? '(step)', fault), needsDecision: true }, retriedStep: undefined }
}

function itemOf(name: string, fault: FaultRecord): StuckItem {
  return { kind: 'run', key: '', number: 0, name, fault: stuckFaultOf(Fault.from(fault)) }
}
