// A call that a workflow function has made.
import type { History, StepRecord } from '../history/history.ts'
import type { StepContext, StepOptions } from '../types.ts'

/** What the built-in steps know beyond their context. */
export interface AttemptFacts {
  readonly path: string
  readonly history: History
  readonly step: StepRecord
  /** Aborts on a timeout, a move or a stop, but not when the run is cancelled. */
  readonly stopped: AbortSignal
  /** Keeps the step open when its function returns, until this child reports its end. */
  leaveTo(child: string): void
}

export interface StepRequest extends Pick<
  StepRecord,
  'key' | 'name' | 'kind' | 'target' | 'sent' | 'digest'
> {
  /** Undefined for a sleep or signal. */
  readonly run?: (context: StepContext, facts: AttemptFacts) => unknown
  /** Takes the place of `options.compensate`. */
  readonly undo?: (context: StepContext, step: StepRecord) => unknown
  /** Releases what only `run` needed. */
  readonly completed?: () => void
  readonly options: StepOptions
  /** The end of a `sleepUntil`, as Unix time. */
  readonly untilMs?: number
  readonly isChild?: true
  /** It is a `flow.ask`, so it has no other effect than its message. */
  readonly isAsk?: true
  /** The names that a `waitForAny` accepts. */
  readonly anyOf?: readonly string[]
}

export function hasCompensation({ undo, options }: StepRequest): boolean {
  return undo !== undefined || options.compensate !== undefined
}

export function idempotencyKeyOf(path: string, runId: string, stepKey: string): string {
  return process.getBuiltinModule('node:crypto').hash('sha256', `${path} ${runId} ${stepKey}`, 'base64url')
}
