// restart: restarts an actor.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { actorAt } from '../../framework/dispatch/actor-lookup.ts'
import { refusePassivated } from '../../framework/dispatch/stored-entity.ts'
import { actAndAwaitEvent } from '../../admin/probes/event-subscription.ts'
import { duration, optionOr, path } from '../../framework/parameters.ts'
import { durationText } from '../../framework/usage.ts'
import { defineCommand } from '../../framework/define.ts'
import { restoreListedChild } from '../../../../supervisors/define-supervisor.ts'
import { expired, within } from '../../../../runtime/time/timeout.ts'
import type { ActorStatus } from '../../../../runtime/cell/diagnostics/inspect.ts'
import type { Command } from '../../framework/define.ts'
import type { ThreadContext } from '../../framework/context.ts'

export interface RestartInput {
  readonly actor: string
  readonly timeout: number
}

export interface Restarted {
  readonly path: string
  readonly status: ActorStatus
  readonly restarts: number
}

export const restart: Command<RestartInput, Restarted> = defineCommand({
  name: 'restart',
  summary: 'Restart an actor with fresh state, keeping its mailbox.',
  details:
    'The actor finishes its current message, stops its children and runs its stop hook first. An actor in backoff restarts immediately. A listed child that has terminated is started again; name it SUPERVISOR/CHILD.',
  risk: 'high',
  role: 'operate',
  parameters: {
    actor: path('actor path'),
    timeout: optionOr(
      duration('how long to wait for the restart; default 10s', { min: 1, max: 86_400_000 }),
      10_000,
    ),
  },
  examples: ['restart clicks'],
  runsIn: 'threads',
  where: ({ actor }) => ({ in: 'home', path: actor, stored: refusePassivated }),
  view: async () => (await import('./actors.view.ts')).restart,
  async run(input, { local, signal }) {
    const restoring = restoreIfListed(local, input.actor)
    const wait = { ms: input.timeout, signal }
    const restored = restoring && (await within(local.runtime.host.clock, wait, restoring))
    const cell = actorAt(local, input.actor)
    const { path: of } = cell
    const isBegun =
      restoring === undefined
        ? await actAndAwaitEvent(local, {
            cell,
            kinds: ['restarted', 'stopped', 'killed'],
            act: () => local.operator.restart(cell),
            ...wait,
          })
        : restored !== expired
    const { status, restarts } = local.operator.describe(cell)
    if (isBegun) return { path: of, status, restarts }
    throw new Fault(
      'restart-expired',
      `Cannot restart "${of}" within ${durationText(input.timeout)}: it is ${status}`,
      {
        hint: 'Inspect it with "why", or use "kill", which does not wait for the handler.',
        outcome: 'unknown',
      },
    )
  },
})

/** Undefined unless the path is that of a listed child that has terminated. */
function restoreIfListed({ runtime }: ThreadContext, actor: string): Promise<unknown> | undefined {
  const cut = actor.lastIndexOf('/')
  if (cut <= 0 || runtime.cellAt(actor) !== undefined) return undefined
  const parent = runtime.cellAt(actor.slice(0, cut))
  return parent && restoreListedChild(parent, actor.slice(cut + 1))
}
