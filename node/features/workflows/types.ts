// Public types of durable workflows.
import type { FaultRecord } from '../../../runtime/faults/fault.ts'
import type { Queue } from '../patterns/queue.ts'
import type { RetryPolicy } from '../patterns/retry.ts'
import type { StandardSchemaV1 } from '@standard-schema/spec'
import type {
  Definition,
  DefinitionProtocol,
  Enlisted,
  Self,
  Viewer,
  WithOptions,
} from '../../../runtime/definitions/actor.ts'

type MessageOf<H, B> = keyof DefinitionProtocol<H, B> & string
type PayloadOf<H, B, M extends MessageOf<H, B>> = DefinitionProtocol<H, B>[M] extends (
  ...payload: infer P
) => unknown
  ? P
  : never
type ReplyOf<H, B, M extends MessageOf<H, B>> = DefinitionProtocol<H, B>[M] extends (
  ...payload: never
) => infer R
  ? R
  : never

/** Entities as pairs of definition and key. */
type EntityList = readonly (readonly [definition: Pick<Definition, 'name'>, key: string])[]
type EnlistedOf<L extends EntityList> = {
  -readonly [I in keyof L]: L[I][0] extends Definition<infer _A, infer _S, infer H, infer B>
    ? Enlisted<DefinitionProtocol<H, B>>
    : never
}

export interface FlowAskOptions<T = unknown, Undo extends string = string> extends Pick<
  StepOptions<T>,
  'compensationRetry' | 'needsCompensation'
> {
  /** The message that undoes it, which the same entity gets with the same payload; or a function, as for a step. */
  readonly compensate?: Undo | StepOptions<T>['compensate']
  /** Repeats the ask after a refusal. By default a refusal is final. */
  readonly retry?: RetryPolicy
}

/** The messages that take this payload. */
type Accepting<H, B, P> = {
  [M in MessageOf<H, B>]: PayloadOf<H, B, M> extends [] ? M : P extends PayloadOf<H, B, M> ? M : never
}[MessageOf<H, B>]

export interface StepContext extends Pick<Self, 'node' | 'log'> {
  /** The same for every attempt, and different for every other step, compensation and run. */
  readonly idempotencyKey: string
  /** Counted from 1, including attempts that a crash interrupted. */
  readonly attempt: number
  /** Aborted on a timeout, a cancellation, a move or a stop. */
  readonly signal: AbortSignal
  readonly entity: Self['entity']
  readonly lookup: Self['lookup']
  readonly query: Self['query']
  /** Runs a transaction like `flow.transact`. Every attempt must run the same ones. */
  transact<const L extends EntityList, T>(
    this: void,
    entities: L,
    body: (...entities: EnlistedOf<L>) => T,
  ): Promise<Awaited<T>>
  /** Asks an entity like `flow.ask`, from a step or a compensation. Every attempt must make the same asks. */
  ask<A extends [] | [key: string], S, H, B, M extends MessageOf<H, B>>(
    this: void,
    entity: Definition<A, S, H, B>,
    key: string,
    message: M,
    ...payload: PayloadOf<H, B, M>
  ): Promise<ReplyOf<H, B, M>>
}

/** How a step or a run enters a queue. */
export interface QueuedAs {
  /** The queue in which each attempt waits for a slot. */
  readonly queue: Queue
  /** Selects the queue's `perKey` limits. Default empty. */
  readonly key?: string | undefined
  /** Higher goes first. Default 0. */
  readonly priority?: number | undefined
}

/** With a `queue`, each attempt of the step and of its compensation waits for a slot. */
export interface StepOptions<T = unknown> extends Partial<QueuedAs> {
  /** When a failed attempt is repeated. The delays use a durable timer. */
  readonly retry?: RetryPolicy
  /** Limits each attempt of the step and its compensation, which then fails with `step-timeout`. Default none. */
  readonly timeoutMs?: number
  /**
   * Selects the errors which mean that the step had no effect, such as a payment library's "card declined". They count
   * like a thrown `Fault`, and the workflow gets them as `step-failed`. If this function throws, the outcome stays
   * unknown. It must return `true`, and not a promise. The `cause` of `step-failed` has the error's `name`, `message`
   * and `code`.
   */
  isRefusal?(error: unknown): boolean
  /** Undoes the completed step if the workflow later fails or is cancelled. */
  compensate?(result: T, context: StepContext): unknown
  /**
   * `false` says that a step without `compensate` has no effect, or that an earlier step's compensation covers it. The
   * run then undoes its other steps without an operator, whatever the outcome of this one.
   */
  readonly needsCompensation?: boolean
  /** The same as `retry`, for the compensation. Default: ten attempts. */
  readonly compensationRetry?: RetryPolicy
}

export interface WaitOptions {
  /** Default none. */
  readonly timeoutMs?: number
}

/** The result of `waitForAny`. `S` maps signal names to their payloads. */
export type ReceivedSignal<S = Record<string, unknown>> = {
  [K in keyof S]: { readonly name: K; readonly payload: S[K] }
}[keyof S]

export type ChildWorkflowOptions<R> = Pick<
  StepOptions<R>,
  'compensate' | 'compensationRetry' | 'needsCompensation'
>

interface UntypedWaits {
  /** Returns the payload of the oldest unconsumed signal with this name. @throws {Fault} `signal-timeout` */
  waitFor<T = unknown>(name: string, options?: WaitOptions): Promise<T>
  /** Returns the oldest unconsumed signal with one of these names. @throws {Fault} `signal-timeout` */
  waitForAny<S = Record<string, unknown>>(
    names: readonly NoInfer<keyof S & string>[],
    options?: WaitOptions,
  ): Promise<ReceivedSignal<S>>
}

interface TypedWaits<S> {
  waitFor<K extends keyof S & string>(name: K, options?: WaitOptions): Promise<S[K]>
  waitForAny<K extends keyof S & string>(
    names: readonly K[],
    options?: WaitOptions,
  ): Promise<ReceivedSignal<Pick<S, K>>>
}

type Waits<S> = unknown extends S ? UntypedWaits : TypedWaits<S>

/** The signals that a run accepts. `S` maps their names to their payloads. */
export type SignalOf<S> = unknown extends S
  ? WorkflowSignal
  : {
      [K in keyof S]: { readonly name: K; readonly id?: string | undefined } & (undefined extends S[K]
        ? { readonly payload?: S[K] }
        : { readonly payload: S[K] })
    }[keyof S]

/** The only source of effects, time and input that a workflow function may use. `S` maps signal names to payloads. */
export interface Flow<S = unknown> {
  /** The entity key. */
  readonly id: string
  /** In an app with `tenants`, the key up to its first slash. Empty for a shared workflow. */
  readonly tenant: string
  /** Who started the run; undefined if no client did. Its asks carry this as `metadata.caller`. */
  readonly caller: string | undefined
  /**
   * Asks an entity as a step. The message takes effect once, and the run waits through any outage.
   * @throws {Fault} the entity's refusal
   */
  ask<A extends [] | [key: string], T, H, B, M extends MessageOf<H, B>>(
    entity: Definition<A, T, H, B>,
    key: string,
    message: M,
    ...rest: WithOptions<
      PayloadOf<H, B, M>,
      FlowAskOptions<ReplyOf<H, B, M>, Accepting<H, B, PayloadOf<H, B, M>>>
    >
  ): Promise<ReplyOf<H, B, M>>
  /**
   * Runs a transaction as a step. It takes effect once, and the run waits through any outage.
   * @throws {Fault} the refusal of a handler or of the body
   */
  transact<const L extends EntityList, T>(
    name: string,
    entities: L,
    body: (...entities: EnlistedOf<L>) => T,
    options?: FlowAskOptions<Awaited<T>, never>,
  ): Promise<Awaited<T>>
  /** Runs a function at least once and records its result or final fault. */
  step<T>(
    name: string,
    run: (context: StepContext) => T,
    options?: StepOptions<Awaited<T>>,
  ): Promise<Awaited<T>>
  /** A negative delay counts as zero. Once the sleep is recorded, its end no longer depends on `delayMs`. */
  sleep(name: string, delayMs: number): Promise<void>
  /** Sleeps until a date, or milliseconds since 1970. It can replace a `sleep` of the same name in open runs. */
  sleepUntil(name: string, time: Date | number): Promise<void>
  /** When the run started or its latest step, sleep or wait ended, in milliseconds since 1970. The same in every replay. */
  now(): number
  /** A UUID that is the same in every replay, and differs for each call and run. Nobody outside the service can compute it. */
  uuid(name?: string): string
  /** Who sent the signal of this name that the function has received last; undefined if no client did. */
  senderOf(signal: string): string | undefined
  readonly waitFor: Waits<S>['waitFor']
  readonly waitForAny: Waits<S>['waitForAny']
  /** Starts another workflow's run and returns its result. Cancelling this run cancels it, unless another parent waits for it. @throws {Fault} the child's */
  child<I, R, C>(
    workflow: Definition<[key: string], unknown, WorkflowHandlers<I, R, C>>,
    key: string,
    ...rest: undefined extends I
      ? [input?: I, options?: ChildWorkflowOptions<R>]
      : [input: I, options?: ChildWorkflowOptions<R>]
  ): Promise<R>
  /** False in a run that passed this point before the code had this call, and true in every other. */
  patched(name: string): boolean
  /** Starts the function again with a new input and an empty history. Unconsumed signals are kept. Return its result. */
  continueAsNew(input?: unknown): Promise<never>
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
  readonly status:
    | 'new'
    | 'queued'
    | 'running'
    | 'paused'
    | 'compensating'
    | 'completed'
    | 'failed'
    | 'cancelled'
  readonly result: R | undefined
  /** Why the run failed, is compensating, is paused, or cannot be replayed. */
  readonly fault: FaultRecord | undefined
  readonly steps: readonly WorkflowStep[]
}

/** The fields by which runs can be queried. Times are null for the oldest stored runs, which recorded none. */
export interface RunFields {
  readonly status: WorkflowStatus['status']
  /** The caller of `start`. */
  readonly startedBy: string | null
  readonly startedAt: Date | null
  readonly endedAt: Date | null
  /** The step that is running or waiting, or `(several)`. */
  readonly step: string | null
  /** Their names, if there are several. */
  readonly steps: readonly string[] | null
  /** The start of the error of a failing step, or of a run that has failed or cannot continue. */
  readonly problem: string | null
}

export interface StepAttempt {
  readonly startedMs: number
  readonly endedMs?: number
  readonly error?: string | undefined
}

export interface StepDetails extends WorkflowStep {
  readonly result: unknown
  readonly startedMs: number | undefined
  readonly endedMs: number | undefined
  /** The path of the queue that it waits for. */
  readonly queue: string | undefined
  /** The entities that it asks or enlists, or its child run. */
  readonly targets?: readonly string[]
  /** The last ten attempts. */
  readonly tries: readonly StepAttempt[]
  /** An operator has completed it, and not its function. */
  readonly isByOperator?: true
  /** What an operator has given its compensation instead of `result`. */
  readonly correctedResult?: unknown
}

export interface RunDetails<R = unknown, I = unknown> extends WorkflowStatus<R> {
  readonly key: string
  readonly input: I
  /** The caller of `start`. */
  readonly startedBy: string | undefined
  /** The run that started it with `flow.child`. */
  readonly parent: { readonly path: string; readonly runId: string; readonly step: string } | undefined
  readonly startedMs: number | undefined
  readonly endedMs: number | undefined
  /** How often the run has continued as new. */
  readonly generation: number
  /** Unconsumed. */
  readonly signals: readonly WorkflowSignal[]
  readonly steps: readonly StepDetails[]
}

export interface WorkflowHandlers<I, R, S = unknown> {
  /** Starts the run. A repeat changes nothing, and fails with `key-reused` if its input or its user differs. */
  start(self: never, ...input: undefined extends I ? [input?: I] : [input: I]): WorkflowStatus<R>
  /** Stores a signal until the workflow waits for it. @throws {Fault} `workflow-ended` `workflow-full` */
  signal(self: never, signal: SignalOf<S>): WorkflowStatus<R>
  cancel(self: never, reason?: string): WorkflowStatus<R>
  /** Starts no more steps until `resume`. @throws {Fault} `workflow-unknown` `workflow-ended` */
  pause(self: never, reason?: string): WorkflowStatus<R>
  /** Continues a paused run. A step that paused it runs again, unless a decision is given. @throws {Fault} as `pause` */
  resume(self: never, decision?: ResumeDecision): WorkflowStatus<R>
  /** Runs the failed step or compensations of a failed run again, or resumes a paused run. @throws {Fault} `retry-conflict` */
  retry(self: never): WorkflowStatus<R>
  /** @throws {Fault} `workflow-unknown` */
  status(self: never): WorkflowStatus<R>
  /** The status with all recorded values and times. @throws {Fault} `workflow-unknown` */
  details(self: never): RunDetails<R, I>
  /** Deletes a run that has ended, which frees its key. @throws {Fault} `workflow-unknown` `delete-conflict` */
  delete(self: never): void
  /** Replies when the run has ended. `workflowResult` also waits through failover. */
  ended(self: never): WorkflowStatus<R>
}

export interface RunOptions<I = unknown> {
  /** Deletes a run this long after it has ended, which frees its key. By default runs are kept. */
  readonly retainMs?: number
  /** A run waits for a slot of this queue before its first step, and holds it until it ends. */
  readonly queue?: Queue
  /** Selects the queue's `perKey` limits. */
  key?(input: I): string
  /** Higher goes first. Default 0. */
  priority?(input: I): number
}

/** What makes runs as visible to clients as entities. A run that has not started has no view and no own fields. */
export interface RunExposure<I = unknown, R = unknown, F = unknown, V = unknown> {
  /** Schemas for what clients send: `start` for the input, and `signal` for `{ name, payload, id }`. */
  readonly accepts?: { readonly [K in 'start' | 'signal' | 'cancel']?: StandardSchemaV1 }
  /** What a client that watches the run sees. */
  view?(this: void, run: RunDetails<R, I>, viewer: Viewer): V
  /** Up to nine fields to query by, besides the `RunFields`. */
  index?(this: void, run: RunDetails<R, I>): F
}

/** What an operator says to a run that waits. */
export type ResumeDecision =
  /** The step has taken effect, with this result. */
  | { readonly result: unknown }
  /** Go on as if the step had never run. An aborted run then undoes its other steps. */
  | { readonly forget: true }
  /** End the run as it is, and undo nothing more. */
  | { readonly end: true }
  /** Try the failing compensation again, with this as the result of its step. */
  | { readonly correctedResult: unknown }
  /** The step of the failing compensation was undone by hand. */
  | { readonly undone: true }
  /** Go on although the code now computes other payloads for recorded asks. */
  | { readonly accept: true }
  /** Fail the running attempt of the step with this name, with an unknown outcome. */
  | { readonly endStep: string }
