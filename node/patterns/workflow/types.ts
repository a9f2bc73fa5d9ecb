// Public types of durable workflows.
import type { FaultRecord } from '../../../runtime/fault.ts'
import type { RetryPolicy } from '../retry.ts'
import type { Self } from '../../../runtime/actor.ts'

export interface StepContext extends Pick<Self, 'node' | 'log'> {
  /** The same for every attempt, and different for every other step, compensation and run. */
  readonly idempotencyKey: string
  /** Counted from 1, including attempts that a crash interrupted. */
  readonly attempt: number
  /** Aborted on a timeout, a cancellation, a move or a stop. */
  readonly signal: AbortSignal
  readonly entity: Self['entity']
  readonly lookup: Self['lookup']
}

export interface StepOptions<T = unknown> {
  readonly retry?: RetryPolicy
  /** Limits each attempt of the step and its compensation, which then fails with `step-timeout`. Default none. */
  readonly timeoutMs?: number
  /** Undoes the completed step if the workflow later fails or is cancelled. */
  compensate?(result: T, context: StepContext): unknown
  /** Default: ten attempts. */
  readonly compensationRetry?: RetryPolicy
}

/** The only source of effects, time and input that a workflow function may use. */
export interface Flow {
  /** The entity key. */
  readonly id: string
  /** Runs a function at least once and records its result or final fault. */
  step<T>(
    name: string,
    run: (context: StepContext) => T,
    options?: StepOptions<Awaited<T>>,
  ): Promise<Awaited<T>>
  sleep(name: string, delayMs: number): Promise<void>
  /** Returns the payload of the oldest unconsumed signal with this name. @throws {Fault} `signal-timeout` */
  waitFor<T = unknown>(name: string, options?: { readonly timeoutMs?: number }): Promise<T>
}

export interface WorkflowSignal {
  readonly name: string
  readonly payload?: unknown
  /** A later signal with the same id is ignored. */
  readonly id?: string | undefined
}

export interface WorkflowStep {
  readonly name: string
  readonly kind: 'step' | 'sleep' | 'signal' | 'compensation'
  readonly status: 'running' | 'waiting' | 'completed' | 'failed' | 'cancelled'
  readonly attempts: number
  /** When the sleep, retry delay or timeout ends, in milliseconds since 1970. */
  readonly dueMs?: number | undefined
  readonly fault?: FaultRecord | undefined
}

export interface WorkflowStatus<R = unknown> {
  readonly status: 'new' | 'running' | 'compensating' | 'completed' | 'failed' | 'cancelled'
  readonly result: R | undefined
  /** Why the run failed, is compensating, or cannot be replayed. */
  readonly fault: FaultRecord | undefined
  readonly steps: readonly WorkflowStep[]
}

export interface WorkflowHandlers<I, R> {
  /** Starts the run; later calls change nothing. */
  start(self: never, ...input: undefined extends I ? [input?: I] : [input: I]): WorkflowStatus<R>
  /** Stores a signal until the workflow waits for it. @throws {Fault} `workflow-ended` `workflow-full` */
  signal(self: never, signal: WorkflowSignal): WorkflowStatus<R>
  cancel(self: never, reason?: string): WorkflowStatus<R>
  status(self: never): WorkflowStatus<R>
  /** Replies when the run has ended. `workflowResult` also waits through failover. */
  ended(self: never): WorkflowStatus<R>
}
