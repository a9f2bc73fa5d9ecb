// suspend: pauses an actor's message processing.
import { actorAt } from '../../framework/dispatch/actor-lookup.ts'
import { path } from '../../framework/parameters.ts'
import { defineCommand } from '../../framework/define.ts'
import type { ActorStatus } from '../../../../runtime/cell/diagnostics/inspect.ts'
import type { Command } from '../../framework/define.ts'

export interface SuspendInput {
  readonly actor: string
}

export interface Suspended {
  readonly path: string
  readonly status: ActorStatus
  readonly waiting: number
  /** False if the actor was already suspended, or already running for `resume`. */
  readonly isNew: boolean
}

export const suspend: Command<SuspendInput, Suspended> = defineCommand({
  name: 'suspend',
  summary: "Pause an actor's message processing until it is resumed.",
  details: 'A running handler is allowed to finish.',
  risk: 'high',
  role: 'operate',
  parameters: { actor: path('actor path') },
  examples: ['suspend clicks'],
  runsIn: 'threads',
  where: ({ actor }) => ({ in: 'home', path: actor }),
  view: async () => (await import('./actors.view.ts')).suspend,
  run({ actor }, { local }) {
    const cell = actorAt(local, actor)
    const isNew = local.operator.suspend(cell)
    const { path: of, status, waiting } = local.operator.describe(cell)
    return { path: of, status, waiting, isNew }
  },
})
