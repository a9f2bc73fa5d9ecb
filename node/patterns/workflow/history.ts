// The events and the durable state of one workflow run.
import type { FaultRecord } from '../../../runtime/fault.ts'
import type { Events, Self } from '../../../runtime/actor.ts'
import type { WorkflowSignal, WorkflowStatus, WorkflowStep } from './types.ts'

export interface StepRecord extends WorkflowStep {
  /** Kind, name and occurrence: `step:charge:1`. */
  readonly key: string
  readonly result?: unknown
}

export interface History {
  readonly id: string
  status: WorkflowStatus['status']
  /** Random; makes idempotency keys unique. */
  runId: string
  input: unknown
  result: unknown
  fault: FaultRecord | undefined
  readonly steps: Map<string, StepRecord>
  /** Keys of the finished steps, in the order in which a replay must deliver them. */
  readonly finished: string[]
  /** Set when compensation begins. The workflow function sees only the first `visible` finished steps. */
  abort: { readonly visible: number; readonly isCancelled: boolean } | undefined
  /** Why the current code cannot replay this run. */
  divergence?: FaultRecord | undefined
  /** Unconsumed signals. */
  readonly signals: WorkflowSignal[]
  readonly signalIds: Set<string>
}

export interface HistoryEvents {
  started: Pick<History, 'input' | 'runId'>
  signalled: WorkflowSignal
  stepChanged: StepRecord
  divergenceChanged: FaultRecord | undefined
  aborted: { readonly fault: FaultRecord; readonly isCancelled: boolean }
  ended: Pick<History, 'status'> & Partial<Pick<History, 'result' | 'fault'>>
}

export type WorkflowSelf = Self<History, HistoryEvents>

export function newHistory(id: string): History {
  return {
    id,
    status: 'new',
    runId: '',
    input: undefined,
    result: undefined,
    fault: undefined,
    steps: new Map(),
    finished: [],
    abort: undefined,
    signals: [],
    signalIds: new Set(),
  }
}

export const historyEvents: Events<History, HistoryEvents> = {
  started(history, { input, runId }) {
    history.status = 'running'
    history.input = input
    history.runId = runId
  },
  signalled(history, signal) {
    history.signals.push(signal)
    if (signal.id !== undefined) history.signalIds.add(signal.id)
  },
  stepChanged(history, step) {
    history.steps.set(step.key, step)
    if (!isOpen(step)) history.finished.push(step.key)
    if (step.kind !== 'signal' || step.status !== 'completed') return
    const consumed = history.signals.findIndex(({ name }) => name === step.name)
    history.signals.splice(consumed, 1)
  },
  divergenceChanged(history, fault) {
    history.divergence = fault
  },
  aborted(history, { fault, isCancelled }) {
    history.status = 'compensating'
    history.fault = fault
    history.abort = { visible: history.finished.length, isCancelled }
    // Running steps continue, because their results may need compensation.
    cancelSteps(history, ({ status }) => status === 'waiting')
  },
  ended(history, { status, result, fault }) {
    history.status = status
    history.result = result
    history.fault = fault
    cancelSteps(history, isOpen)
  },
}

export function isOpen({ status }: WorkflowStep): boolean {
  return status === 'running' || status === 'waiting'
}

export function isActive({ status }: Pick<History, 'status'>): boolean {
  return status === 'running' || status === 'compensating'
}

export function hasEnded(history: Pick<History, 'status'>): boolean {
  return history.status !== 'new' && !isActive(history)
}

function cancelSteps({ steps }: History, matches: (step: StepRecord) => boolean): void {
  for (const step of steps.values())
    if (matches(step)) steps.set(step.key, { ...step, status: 'cancelled', dueMs: undefined })
}
