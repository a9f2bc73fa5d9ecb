// trace: shows the messages of the actors that match a pattern, wherever they run.
import { BoundedMap } from '../../../../../runtime/base/bounded-map.ts'
import { Fault } from '../../../../../runtime/faults/fault.ts'
import { traceMsMax, traceStepsMax } from '../../../../../runtime/cell/diagnostics/trace.ts'
import { clusterSteps } from '../../../admin/tracing/cluster-trace.ts'
import { isMessageStep, RateLimit } from '../../../admin/tracing/step.ts'
import { defineCommand } from '../../../framework/define.ts'
import { isUnknown } from '../../../framework/dispatch/actor-home.ts'
import { actorAt } from '../../../framework/dispatch/actor-lookup.ts'
import { execute } from '../../../framework/dispatch/execute.ts'
import { count, duration, flag, message, option, optionOr, path } from '../../../framework/parameters.ts'
import { info } from './info.ts'
import type { Step, TraceRequest } from '../../../admin/tracing/step.ts'
import type { MainContext } from '../../../framework/context.ts'
import type { Command } from '../../../framework/define.ts'

export interface TraceInput {
  readonly actor: string
  readonly message: string | undefined
  readonly payloads: boolean
  readonly state: boolean
  readonly rate: number
  readonly count: number
  readonly for: number
}

/** A policy that changes applies to a running trace after this long. A refusal lasts, because each one is audited. */
const permissionMs = 1_000
const rememberedActors = 10_000

export const trace: Command<TraceInput, Step> = defineCommand({
  name: 'trace',
  summary: 'Trace the messages of actors on all nodes, with their moves, crashes and restarts.',
  details:
    'In a pattern, * matches within a segment, and ** any number of segments. Actors that start later are included. ' +
    'The trace stops after --count steps of messages, after --for, or above --rate.',
  risk: 'medium',
  role: 'trace',
  answers: 'stream',
  parameters: {
    actor: path('actor path, or a pattern of paths'),
    message: option(message('only messages of this name')),
    payloads: flag('show payloads and replies'),
    state: flag('show how each message changes the state'),
    rate: optionOr(
      count('messages a second above which it ends; default 1000', { min: 1, max: 4_000 }),
      1_000,
    ),
    count: optionOr(count('maximum number of steps; default 50', { min: 1, max: traceStepsMax }), 50),
    for: optionOr(duration('maximum duration; default 10s', { min: 1, max: traceMsMax }), 10_000),
  },
  examples: [
    'trace clicks',
    'trace clicks --count 4 --for 1m',
    `trace 'yard/**' --message lift --payloads --state`,
  ],
  view: async () => (await import('./trace.view.ts')).trace,
  run(input, context) {
    const { node } = context
    // Without threads, a background job can fail at once.
    if (node.coordinator === undefined && mustExist(node, input.actor)) actorAt(node, input.actor)
    const ending = new AbortController()
    const signal = AbortSignal.any([context.signal, ending.signal])
    return shownSteps(clusterSteps(node, requestOf(input), signal), input, context, ending)
  },
})

export function requestOf({
  actor,
  message: name,
  payloads,
  state,
  rate,
  for: forMs,
}: TraceInput): TraceRequest {
  return { pattern: actor, message: name, payloads, state, rate, forMs, isLate: false }
}

async function* shownSteps(
  steps: AsyncIterable<Step>,
  input: TraceInput,
  context: MainContext,
  ending: AbortController,
): AsyncGenerator<Step> {
  try {
    await requireActor(input.actor, context)
    const may = permissions(context)
    const limit = new RateLimit(input.rate)
    let left = input.count
    for await (const step of steps) {
      if (step.path !== '' && !(await may('trace', step.path))) continue
      const last = step.kind === 'ended' ? step : limit.count(step)
      if (last !== undefined) {
        yield last
        return
      }
      const { changes, ...rest } = step
      yield changes === undefined || (await may('state', step.path)) ? step : { ...rest, isHidden: true }
      if (isMessageStep(step) && --left === 0) return
    }
  } finally {
    ending.abort()
  }
}

/** A mistyped path would otherwise give an empty trace. An entity need not exist yet. */
function mustExist(node: MainContext['node'], actor: string): boolean {
  return !actor.includes('*') && node.entityManager.register.find(actor) === undefined
}

async function requireActor(actor: string, { node, signal }: MainContext): Promise<void> {
  if (!mustExist(node, actor)) return
  try {
    await execute(node, info, { actor }, { signal })
  } catch (error) {
    if (isUnknown(error)) throw error
  }
}

/** Each actor is authorized by itself, so that a pattern bypasses no policy. */
function permissions({
  node,
  authorizePath,
}: MainContext): (action: string, path: string) => Promise<boolean> {
  const { clock } = node.runtime.host
  const known = new BoundedMap<string, { readonly isAllowed: boolean; readonly atMs: number }>(
    rememberedActors,
  )
  return async (action, actor) => {
    const key = `${action} ${actor}`
    const last = known.get(key)
    if (last !== undefined && (!last.isAllowed || clock.now() - last.atMs < permissionMs))
      return last.isAllowed
    let isAllowed = true
    try {
      await authorizePath?.(actor, action)
    } catch (error) {
      if (!Fault.is(error) || error.code !== 'access-denied') throw error
      isAllowed = false
    }
    known.set(key, { isAllowed, atMs: clock.now() })
    return isAllowed
  }
}
