// watch: waits for an actor to terminate.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { info } from './inspect/info.ts'
import { execute } from '../../framework/dispatch/execute.ts'
import { duration, optionOr, path } from '../../framework/parameters.ts'
import { durationText } from '../../framework/usage.ts'
import { expired, within } from '../../../../runtime/time/timeout.ts'
import { refAt } from '../../../../runtime/messaging/ref.ts'
import { defineCommand } from '../../framework/define.ts'
import type { Exit } from '../../../../runtime/protocol/exit.ts'
import type { Command } from '../../framework/define.ts'

export interface WatchInput {
  readonly actor: string
  readonly for: number
}

export interface Watched {
  readonly path: string
  readonly exit: Exit
}

export const watch: Command<WatchInput, Watched> = defineCommand({
  name: 'watch',
  summary: 'Wait for an actor to terminate and show its exit reason.',
  details: 'A restart does not count as termination.',
  risk: 'low',
  role: 'view',
  parameters: {
    actor: path('actor path'),
    for: optionOr(duration('how long to wait; default 1m', { min: 1, max: 86_400_000 }), 60_000),
  },
  examples: ['watch clicks', 'watch clicks --for 10s'],
  view: async () => (await import('./actors.view.ts')).watch,
  async run(input, { node, signal }) {
    const { path: of } = await execute(node, info, { actor: input.actor }, { signal })
    const { promise, resolve } = Promise.withResolvers<Exit>()
    // `find` does not know unnamed roots on other nodes, but `info` has confirmed that the actor exists.
    const unwatch = (node.find(of) ?? refAt(node.runtime.host, of)).watch(resolve)
    try {
      const exit = await within(node.runtime.host.clock, { ms: input.for, signal }, promise)
      if (exit !== expired) return { path: of, exit }
    } finally {
      unwatch()
    }
    throw new Fault(
      'watch-expired',
      `Cannot report the exit of "${of}": still running after ${durationText(input.for)}`,
      {
        hint: 'Wait longer with --for.',
      },
    )
  },
})
