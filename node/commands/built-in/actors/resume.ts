// resume: resumes a suspended actor.
import { actorAt } from '../../framework/dispatch/actor-lookup.ts'
import { path } from '../../framework/parameters.ts'
import { defineCommand } from '../../framework/define.ts'
import type { Command } from '../../framework/define.ts'
import type { Suspended, SuspendInput } from './suspend.ts'

export const resume: Command<SuspendInput, Suspended> = defineCommand({
  name: 'resume',
  summary: 'Resume message processing for a suspended actor.',
  risk: 'high',
  role: 'operate',
  parameters: { actor: path('actor path') },
  examples: ['resume clicks'],
  runsIn: 'threads',
  where: ({ actor }) => ({ in: 'home', path: actor }),
  view: async () => (await import('./actors.view.ts')).resume,
  run({ actor }, { local }) {
    const cell = actorAt(local, actor)
    const isNew = local.operator.resume(cell)
    const { path: of, status, waiting } = local.operator.describe(cell)
    return { path: of, status, waiting, isNew }
  },
})
