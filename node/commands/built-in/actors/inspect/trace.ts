// trace: shows the messages that pass through one actor.
import { actorAt } from '../../../framework/dispatch/actor-lookup.ts'
import { Feed } from '../../../framework/dispatch/feed.ts'
import { clockText } from '../../../framework/timestamps.ts'
import { count, duration, optionOr, path } from '../../../framework/parameters.ts'
import { defineCommand } from '../../../framework/define.ts'
import { interleaved } from '../../../framework/dispatch/interleave.ts'
import type { TraceStep } from '../../../../../runtime/cell/diagnostics/trace.ts'
import type { ThreadContext } from '../../../framework/context.ts'
import type { Command } from '../../../framework/define.ts'

export interface TraceInput {
  readonly actor: string
  readonly count: number
  readonly for: number
  /** Set by the routing for an entity that is not in memory. */
  readonly awaitsActivation?: true
}

/** One trace event. */
export interface Step {
  readonly at: string
  readonly kind: 'sent' | 'handled'
  /** The sending actor's path; empty for others. */
  readonly from: string
  readonly path: string
  readonly message: string
  readonly isAsk: boolean
  /** `handled`, `stashed`, a fault's code or the reason of a dead letter; empty for a sent one. */
  readonly outcome: string
}

export const trace: Command<Omit<TraceInput, 'awaitsActivation'>, Step> = defineCommand({
  name: 'trace',
  summary: 'Trace the messages that pass through an actor.',
  details:
    'Stops after --count steps or after --for, whichever comes first. An entity that is not in memory is traced from its next message.',
  risk: 'medium',
  role: 'trace',
  answers: 'stream',
  parameters: {
    actor: path('actor path'),
    count: optionOr(count('maximum number of steps; default 50', { min: 1, max: 10_000 }), 50),
    for: optionOr(duration('maximum duration; default 10s', { min: 1, max: 600_000 }), 10_000),
  },
  examples: ['trace clicks', 'trace clicks --count 4 --for 1m'],
  runsIn: 'threads',
  where: (input) => ({
    in: 'home',
    path: input.actor,
    whileStored: {
      input: { ...input, awaitsActivation: true },
      merge: (sources) =>
        interleaved(sources, {
          recordsOf: ({ records }) => records,
          compare: (a, b) => a.at.localeCompare(b.at),
          count: input.count,
        }),
    },
  }),
  view: async () => (await import('./trace.view.ts')).trace,
  run(input, { local, signal }) {
    const { runtime } = local
    const target =
      (input as TraceInput).awaitsActivation === true
        ? (runtime.cellAt(input.actor) ?? { host: runtime.host, path: input.actor })
        : actorAt(local, input.actor)
    const feed = new Feed<TraceStep>(() => {
      end()
      signal.removeEventListener('abort', end)
    })
    const end = runtime.traces.start(
      target,
      { stepsMax: input.count, forMs: input.for },
      { onStep: (step) => feed.push(step), onEnd: () => feed.end() },
    )
    if (signal.aborted) end()
    signal.addEventListener('abort', end, { once: true })
    return steps(local, feed)
  },
})

async function* steps(local: ThreadContext, feed: Feed<TraceStep>): AsyncGenerator<Step> {
  for await (const { atMs, to, ...step } of feed) yield { at: clockText(local, atMs), path: to, ...step }
}
