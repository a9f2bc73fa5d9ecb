// stop: stops an actor gracefully and permanently.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { actorAt } from '../../framework/dispatch/actor-lookup.ts'
import { duration, optionOr, path } from '../../framework/parameters.ts'
import { durationText } from '../../framework/usage.ts'
import { expired, within } from '../../../../runtime/time/timeout.ts'
import { defineCommand } from '../../framework/define.ts'
import type { Exit } from '../../../../runtime/protocol/exit.ts'
import type { Command } from '../../framework/define.ts'

export interface StopInput {
  readonly actor: string
  readonly timeout: number
}

export interface Stopped {
  readonly path: string
  readonly exit: Exit
}

export const stop: Command<StopInput, Stopped> = defineCommand({
  name: 'stop',
  summary: 'Stop an actor permanently, after draining its mailbox and stopping its children.',
  details:
    'An actor that exceeds its own shutdown timeout is killed. --timeout only limits how long this command waits.',
  risk: 'high',
  role: 'operate',
  parameters: {
    actor: path('actor path'),
    timeout: optionOr(
      duration('how long to wait for it to stop; default 10s', { min: 1, max: 86_400_000 }),
      10_000,
    ),
  },
  examples: ['stop clicks'],
  runsIn: 'threads',
  where: ({ actor }) => ({ in: 'home', path: actor }),
  view: async () => (await import('./actors.view.ts')).stop,
  async run(input, { local, signal }) {
    const cell = actorAt(local, input.actor)
    const { path: of } = cell
    const exit = await within(
      local.runtime.host.clock,
      { ms: input.timeout, signal },
      local.operator.stop(cell),
    )
    if (exit !== expired) return { path: of, exit }
    throw new Fault(
      'stop-expired',
      `Cannot confirm that "${of}" stopped: still stopping after ${durationText(input.timeout)}`,
      {
        hint: 'Inspect it with "why", or terminate it with "kill".',
        outcome: 'unknown',
      },
    )
  },
})
