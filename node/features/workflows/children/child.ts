// Runs a child workflow as a step of its parent.
import { payloadDigest } from '../../../../runtime/durable/keys/digest.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { decodeKey } from '../../../../runtime/contracts/entity-key.ts'
import { callOf, parentMetadata } from '../history/history.ts'
import { untilParentsAreKnown } from './waiting-parents.ts'
import { finalStatus } from '../result.ts'
import { persistently } from '../steps/step-ask.ts'
import { localRef } from '../../../../runtime/messaging/ref.ts'
import { rulesOf } from '../history/rules.ts'
import type { Definition, Ref } from '../../../../runtime/definitions/actor.ts'
import type { History, StepRecord, WaitingParent } from '../history/history.ts'
import type { AttemptFacts, StepRequest } from '../steps/step-request.ts'
import type { RunDetails, StepContext, WorkflowStatus } from '../types.ts'

/** With this metadata, a parent's `cancel` only takes that parent away if others wait for the run. */
export const leavingMetadata = 'workflow.leaving'
/** The paths of the parent's own ancestors, by which an erasure finds a run after its parent is deleted. */
export const ancestorsMetadata = 'workflow.ancestors'
const ancestorsCharacters = 2_000

/** The parent first. A very deep run knows its nearest ancestors and the top one. */
export function ancestorsOf({ metadata }: History): string[] {
  const parent = metadata?.[parentMetadata]?.split(' ', 1) ?? []
  return [...parent, ...(metadata?.[ancestorsMetadata]?.split(' ') ?? [])]
}

function originOf({ path, history, step }: AttemptFacts): Record<string, string> {
  const ancestors = ancestorsOf(history)
  while (ancestors.join(' ').length > ancestorsCharacters) ancestors.splice(-2, 1)
  return {
    [parentMetadata]: callOf({ path, runId: history.runId, key: step.key }),
    ...(ancestors.length > 0 && { [ancestorsMetadata]: ancestors.join(' ') }),
  }
}

/** A child that is erased reports nothing, so its parent asks at this interval. */
const childCheckMs = 3_600_000

export type ChildReport = WaitingParent & Pick<History, 'result' | 'fault'>

/** `isShared`: the run goes on for its other parents. */
export type CancelReply = WorkflowStatus & { readonly isShared?: true }

/** When a step that is left to its child needs a task again. */
export function childDueMs({ atMs = 0, dueMs = Infinity }: StepRecord): number {
  return Math.min(atMs + childCheckMs, dueMs)
}

interface ChildCall {
  readonly workflow: Pick<Definition, 'name'>
  readonly key: string
  /** As it was at the call. */
  input: unknown
  /** The function's own object, which it may have changed since. */
  given: unknown
}

/** Starting and cancelling a run are idempotent, so each is repeated for as long as the child cannot be reached. */
export function childStep(call: ChildCall, options?: object): Omit<StepRequest, 'key'> {
  const { name } = call.workflow
  const run = (context: StepContext, facts: AttemptFacts): Promise<unknown> => runChild(call, context, facts)
  const target = `${name}/${call.key}`
  return {
    kind: 'step',
    isChild: true,
    name,
    target,
    run,
    completed: () => void (call.input = call.given = undefined),
    options: { ...options, retry: { attemptsMax: 1 } },
  }
}

async function startChild(
  { workflow, key, input, given }: ChildCall,
  context: StepContext,
  facts: AttemptFacts,
): Promise<Ref> {
  const { entity, log, attempt } = context
  const { stopped, path, history, step } = facts
  const metadata = originOf(facts)
  const ask = <T>(ref: Ref, message: string, payload?: unknown): Promise<T> =>
    persistently({ ref, log, stopped }, () => ref.ask(message, payload, { metadata }) as Promise<T>)
  const start = (ref: Ref): Promise<RunDetails> => ask(ref, 'start', input).then(() => ask(ref, 'details'))
  const own = (): Ref => entity(workflow as never, `${key}~${history.runId}`)
  const exists = (ref: Ref): Promise<boolean> =>
    ask(ref, 'status').then(
      () => true,
      () => false,
    )
  // The earlier run's child may have been deleted since the last attempt.
  let child = attempt > 1 && (await exists(own())) ? own() : (entity(workflow as never, key) as Ref)
  let details = await start(child)
  if (isOfEarlierRun(details, key, facts)) details = await start((child = own()))
  const { parent: first = { path, step: step.key } } = details
  if (first.path === path && first.step !== step.key)
    throw childConflict(child.path, `another call of "${first.path}" has started it`, { repeatedBy: path })
  // Several parents may share a child on purpose, but not under a key that each has made from its `flow.id`.
  if (first.path !== path && key.includes(history.id) && key.includes(idOf(first.path)))
    throw childConflict(
      child.path,
      `"${first.path}" has started it, and its key has the ids of that run and of "${path}"`,
      { repeatedBy: path },
    )
  const isStarter = details.parent?.path === path && first.step === step.key
  const hasInput = (one: unknown): boolean => payloadDigest(details.input) === payloadDigest(one)
  const hasLaterInput = (): boolean => !rulesOf(history).copiesInputs && (isStarter || hasInput(given))
  if (details.generation === 0 && !hasInput(input) && !hasLaterInput())
    throw childConflict(child.path, 'it has already run with another input')
  const isRetried = step.attemptsBefore !== undefined
  if (details.status === 'failed' && isRetried) await ask(child, 'retry')
  const mustJoin = isRetried || (!isStarter && details.endedMs === undefined)
  if (mustJoin) await ask(child, 'join', metadata[parentMetadata])
  return child
}

/** Polls once, and then has the child report its end, so that both runs can passivate. */
async function runChild(call: ChildCall, context: StepContext, facts: AttemptFacts): Promise<unknown> {
  const { signal, log } = context
  const { stopped, path, history, step } = facts
  const ref = step.child === undefined ? await startChild(call, context, facts) : context.lookup(step.child)
  const insist = <T>(request: () => Promise<T>): Promise<T> => persistently({ ref, log, stopped }, request)
  const willReport = async (): Promise<boolean> => {
    const parent = { path, runId: history.runId, key: step.key, attempts: step.attempts }
    if ((await ref.ask('reportTo', parent)) !== true) return false
    facts.leaveTo(ref.path)
    return true
  }
  const { result, fault } = await insist(() => finalStatus(ref, Infinity, signal, willReport)).catch(
    async (error: unknown) => {
      // A move or a stop also aborts the signal, and the child then continues.
      const reason: unknown = signal.reason
      if (!Fault.is(reason) || reason.code !== 'workflow-cancelled') throw error
      if (!rulesOf(history).copiesInputs) await untilParentsAreKnown(localRef(ref).host, stopped)
      const metadata = { ...originOf(facts), [leavingMetadata]: 'true' }
      const reply = await insist(() => ref.ask('cancel', reason.message, { metadata }))
      if ((reply as CancelReply).isShared === true) throw Fault.from(reason.toJSON())
      return await insist(() => finalStatus(ref, Infinity, stopped))
    },
  )
  if (fault !== undefined) throw Fault.from(fault)
  return result
}

/** `flow.id` is the same after `continueAsNew` or `delete`, so a key that is made from it finds an earlier run's child. */
function isOfEarlierRun(
  { parent, endedMs }: RunDetails,
  key: string,
  { path, history, step }: AttemptFacts,
): boolean {
  if (parent !== undefined) return parent.path === path && parent.runId !== history.runId
  // Earlier releases did not record the parent.
  return (
    history.generation !== undefined &&
    key.includes(history.id) &&
    (endedMs ?? Infinity) < (step.startedMs ?? 0)
  )
}

function idOf(path: string): string {
  return decodeKey(path.slice(path.indexOf('/') + 1)) ?? path
}

function childConflict(path: string, problem: string, details?: { repeatedBy: string }): Fault {
  return new Fault('child-conflict', `Cannot start the child "${path}": ${problem}`, {
    hint: 'Give each child its own key.',
    details,
  })
}
