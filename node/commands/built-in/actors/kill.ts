// kill: terminates an actor immediately.
import { actorAt } from '../../framework/dispatch/actor-lookup.ts'
import { refusePassivated } from '../../framework/dispatch/stored-entity.ts'
import { actAndAwaitEvent } from '../../admin/probes/event-subscription.ts'
import { flag, path } from '../../framework/parameters.ts'
import { defineCommand } from '../../framework/define.ts'
import type { ActorStatus } from '../../../../runtime/cell/diagnostics/inspect.ts'
import type { SentBy } from './sender.ts'
import type { Command } from '../../framework/define.ts'

export interface KillInput {
  readonly actor: string
  readonly forGood: boolean
}

export interface Killed {
  readonly path: string
  /** The status after the supervisor's decision. */
  readonly status: ActorStatus
  readonly restarts: number
}

/** How long to wait for the supervisor's decision. */
const answerMsMax = 1_000

export const kill: Command<KillInput, Killed> = defineCommand({
  name: 'kill',
  summary: 'Terminate an actor immediately, skipping its stop hook; its supervisor may restart it.',
  details: 'The message in progress becomes a dead letter. Queued messages are kept for the restarted actor.',
  risk: 'high',
  role: 'operate',
  parameters: {
    actor: path('actor path'),
    forGood: flag('do not restart it'),
  },
  examples: ['kill clicks', 'kill clicks --for-good'],
  runsIn: 'threads',
  where: ({ actor }) => ({ in: 'home', path: actor, stored: refusePassivated }),
  view: async () => (await import('./actors.view.ts')).kill,
  async run(input, { local, signal }) {
    const { actor, forGood, sentBy }: KillInput & SentBy = input
    const cell = actorAt(local, actor)
    const { path: of } = cell
    const act = (): void => (forGood ? local.operator.killForGood(cell) : local.operator.kill(cell, sentBy))
    await actAndAwaitEvent(local, {
      cell,
      kinds: ['restarted', 'backoff', 'stopped', 'killed'],
      act,
      ms: answerMsMax,
      signal,
    })
    const { status, restarts } = local.operator.describe(cell)
    return { path: of, status, restarts }
  },
})
