// restart: restarts an actor.
import { Fault } from '../../../../runtime/fault.ts'
import { actorAt } from '../../framework/dispatch/actor-lookup.ts'
import { refusePassivated } from '../../framework/dispatch/stored-entity.ts'
import { actAndAwaitEvent } from '../../admin/probes/event-subscription.ts'
import { duration, optionOr, path } from '../../framework/parameters.ts'
import { durationText } from '../../framework/usage.ts'
import { defineCommand } from '../../framework/define.ts'
import type { ActorStatus } from '../../../../runtime/diagnostics/inspect.ts'
import type { Command } from '../../framework/define.ts'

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
    'The actor finishes its current message, stops its children and runs its stop hook first. An actor in backoff restarts immediately.',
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
    const cell = actorAt(local, input.actor)
    const { path: of } = cell
    const isBegun = await actAndAwaitEvent(local, {
      cell,
      kinds: ['restarted', 'stopped', 'killed'],
      act: () => local.operator.restart(cell),
      ms: input.timeout,
      signal,
    })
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
