// Defines durable workflows as entity types.
import { defineActor } from '../../../runtime/definitions/definition.ts'
import { isThenable } from '../../../runtime/base/thenable.ts'
import { workflowInvalid } from './faults.ts'
import { historyEvents, newHistory } from './history/history.ts'
import { durableDelayMsMax } from '../../../runtime/durable/timers/durable-timer.ts'
import { indexWith, runDetails, runFields, statusOf } from './operator/summary.ts'
import { WorkflowRun } from './run.ts'
import { ticketsIn } from './tickets.ts'
import { statusForUser } from './operator/user-status.ts'
import type { StandardSchemaV1 } from '@standard-schema/spec'
import type { ChildReport } from './children/child.ts'
import type { Definition, Viewer } from '../../../runtime/definitions/actor.ts'
import type { History, WaitingParent, WorkflowSelf } from './history/history.ts'
import type { FilteredAction } from './run.ts'
import type { WorkflowBody } from './replay/replayer.ts'
import type { AttemptResult } from './steps/step-runner.ts'
import type { Flow, RunExposure, RunFields, RunOptions, WorkflowHandlers, WorkflowSignal } from './types.ts'

const bodies = new WeakMap<object, WorkflowBody>()

export interface WorkflowOptions<I = unknown, R = unknown, F = unknown, V = unknown>
  extends RunOptions<I>, RunExposure<I, R, F, V> {
  /** Raise it when the steps change, so that a cluster keeps runs off older code. Default 1. */
  readonly version?: number
  /** As for an entity: the index of runs is rebuilt only when this changes. */
  readonly indexVersion?: number
}

/**
 * Defines an entity type whose entities each run `body` to its end, across crashes and failover. Recovery calls
 * `body` again with the recorded step results, so it must be deterministic and have all its effects in steps.
 * @throws {Fault} `definition-invalid` `workflow-invalid`
 */
export function defineWorkflow<
  I = undefined,
  R = unknown,
  S = unknown,
  N extends string = string,
  F = unknown,
  V = unknown,
  Start extends StandardSchemaV1 = StandardSchemaV1,
>(
  name: N,
  body: (flow: Flow<S>, input: I) => Promise<R>,
  {
    version = 1,
    accepts,
    view,
    index,
    indexVersion,
    ...options
  }: WorkflowOptions<NoInfer<I>, NoInfer<R>, F, V> & {
    readonly accepts?: {
      readonly start?: Start
      readonly signal?: unknown
      readonly cancel?: unknown
    }
  } = {},
): Definition<
  [key: string],
  unknown,
  WorkflowHandlers<I, R, S>,
  unknown,
  RunFields & F,
  N,
  V | null,
  unknown,
  // Written out, because a user's declaration file cannot name an internal type. See `SchemasOf`.
  {
    readonly $start:
      | [
          NonNullable<Start['~standard']['types']>['input'],
          NonNullable<Start['~standard']['types']>['output'],
        ]
      | object
  }
> {
  if (typeof body !== 'function') throw workflowInvalid(`"${name}" has no function`)
  const unknown = Object.keys(options).find((one) => !['queue', 'key', 'priority', 'retainMs'].includes(one))
  if (unknown !== undefined) throw workflowInvalid(`"${name}" has the unknown option "${unknown}"`)
  const unchecked = Object.keys(accepts ?? {}).find((one) => !['start', 'signal', 'cancel'].includes(one))
  if (unchecked !== undefined)
    throw workflowInvalid(`accepts of "${name}" has "${unchecked}", not start, signal or cancel`)
  const { retainMs = 0 } = options
  if (!(retainMs >= 0 && retainMs <= durableDelayMsMax))
    throw workflowInvalid(`retainMs of "${name}" is not 0 to ${durableDelayMsMax}`)
  const code = { body: body as WorkflowBody, options: options as RunOptions }
  // Each restart and move creates a new `self`.
  const runs = new WeakMap<WorkflowSelf, WorkflowRun>()
  const runOf = (self: WorkflowSelf): WorkflowRun => {
    const run = runs.get(self) ?? new WorkflowRun(self, code)
    runs.set(self, run)
    return run
  }
  const definition = defineActor(name, {
    version,
    // The history has one format. A run that the code cannot replay pauses.
    upgrade: (history) => history as History,
    downgrade: (history) => history,
    state: newHistory,
    events: historyEvents,
    retriesAsks: true,
    messageWithId: 'signal',
    checksEvents: true,
    hasBuiltInHandlers: true,
    shownInSql: (history) => ({ ...history, status: statusOf(history) }),
    index: index === undefined ? runFields : indexWith(index as never),
    ...(indexVersion !== undefined && { indexVersion }),
    ...(view && {
      view(history: History, viewer: Viewer) {
        if (history.runId === '') return null
        const details = runDetails(history)
        const shown = viewer.roles.includes('view')
          ? details
          : statusForUser(details, `${name}/${history.id}`)
        return view(shown as never, viewer)
      },
    }),
    ...(accepts && { accepts: { ...accepts, ...(accepts.signal && { signal: keepingId(accepts.signal) }) } }),
    internal: [
      'queued',
      'admitted',
      'actIf',
      'attemptEnded',
      'lingering',
      'answerPolls',
      'join',
      'reportTo',
      'childEnded',
    ],
    recovered(self) {
      // Most runs need nothing here, and are spared the copy of their history.
      if (self.state.divergence !== undefined || ticketsIn(self.state).length > 0) runOf(self).recovered()
    },
    on: {
      start: async (self, input: unknown) => await runOf(self).start(input),
      signal: async (self, signal: WorkflowSignal) => await runOf(self).signal(signal),
      cancel: async (self, reason: unknown) => await runOf(self).cancel(reason),
      pause: async (self, reason: unknown) => await runOf(self).pause(reason),
      resume: async (self, step: unknown) => await runOf(self).resume(step),
      retry: async (self) => await runOf(self).retry(),
      status: (self) => runOf(self).status(),
      ended: (self, how: unknown) => runOf(self).ended(how === 'poll'),
      answerPolls: (self) => runOf(self).answerPolls(),
      join: async (self, call: string) => await runOf(self).join(call),
      reportTo: async (self, parent: WaitingParent) => await runOf(self).reportTo(parent),
      childEnded: async (self, report: ChildReport) => await runOf(self).childEnded(report),
      details: (self) => runOf(self).details(),
      delete: async (self) => await runOf(self).delete(),
      actIf: async (self, action: FilteredAction) => await runOf(self).actIf(action),
      advance: async (self) => await runOf(self).wake(),
      queued: (self, id: string) => runOf(self).queued(id),
      admitted: async (self, slot: { id: string; queue: string }) => await runOf(self).admitted(slot),
      lingering: async (self, attempt: { key: string; isOver: boolean }) =>
        await runOf(self).lingering(attempt),
      attemptEnded: async (self, result: AttemptResult) => await runOf(self).attemptEnded(result),
    },
  })
  bodies.set(definition, code.body)
  // The public protocol has the author's types and omits the internal messages.
  return definition as never
}

/** Many schemas drop the keys that they do not name, and a signal without its `id` would be delivered twice. */
function keepingId({ '~standard': standard }: StandardSchemaV1): StandardSchemaV1 {
  type Result = StandardSchemaV1.Result<unknown>
  const validate = (given: unknown): Result | Promise<Result> => {
    const { id } = Object(given) as WorkflowSignal
    const withId = (result: Result): Result =>
      result.issues === undefined && id !== undefined
        ? { value: { id, ...(result.value as object) } }
        : result
    const result = standard.validate(given)
    return isThenable(result) ? Promise.resolve(result).then(withId) : withId(result)
  }
  return { '~standard': { ...standard, validate } }
}

/** Undefined unless the definition is a workflow. */
export function bodyOfWorkflow(definition: object): WorkflowBody | undefined {
  return bodies.get(definition)
}
