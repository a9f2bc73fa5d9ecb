// Runs a child workflow as a step of its parent.
import { payloadDigest } from '../../../runtime/durable/keys/digest.ts'
import { Fault } from '../../../runtime/fault.ts'
import { finalStatus } from './result.ts'
import { persistently } from './step-ask.ts'
import type { Definition, Ref } from '../../../runtime/actor.ts'
import type { History } from './history.ts'
import type { AttemptFacts, StepRequest } from './step-request.ts'
import type { RunDetails, StepContext, WorkflowStatus } from './types.ts'

/** The metadata of a child's `start` that names the call that made it: the parent's path, its run id and the step. */
export const parentMetadata = 'workflow.parent'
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
    [parentMetadata]: `${path} ${history.runId} ${step.key}`,
    ...(ancestors.length > 0 && { [ancestorsMetadata]: ancestors.join(' ') }),
  }
}

interface ChildCall {
  readonly workflow: Pick<Definition, 'name'>
  readonly key: string
  readonly input: unknown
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
    options: { ...options, retry: { attemptsMax: 1 } },
  }
}

async function runChild(
  { workflow, key, input }: ChildCall,
  context: StepContext,
  facts: AttemptFacts,
): Promise<unknown> {
  const { entity, signal, log, attempt } = context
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
  // Several parents may share a child on purpose, but not under a key made from `flow.id`.
  if (first.path === path ? first.step !== step.key : key.includes(history.id))
    throw childConflict(child.path, `another call of "${first.path}" has started it`)
  if (details.generation === 0 && payloadDigest(details.input) !== payloadDigest(input))
    throw childConflict(child.path, 'it has already run with another input')
  if (details.status === 'failed' && step.attemptsBefore !== undefined) await ask(child, 'retry')
  const end = (until: AbortSignal): Promise<WorkflowStatus> =>
    persistently({ ref: child, log, stopped }, () => finalStatus(child, Infinity, until))
  const { result, fault } = await end(signal).catch(async (error: unknown) => {
    // A move or a stop also aborts the signal, and the child then continues.
    if (!Fault.is(signal.reason) || signal.reason.code !== 'workflow-cancelled') throw error
    await ask(child, 'cancel', signal.reason.message)
    return await end(stopped)
  })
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

function childConflict(path: string, problem: string): Fault {
  return new Fault('child-conflict', `Cannot start the child "${path}": ${problem}`, {
    hint: 'Give each child its own key.',
  })
}
