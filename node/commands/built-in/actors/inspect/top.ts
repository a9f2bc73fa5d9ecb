// top: periodically samples the busiest actors.
import { actorsUnder } from '../../../framework/dispatch/actor-lookup.ts'
import {
  acrossNodes,
  choice,
  count,
  duration,
  flag,
  optional,
  option,
  optionOr,
  path,
} from '../../../framework/parameters.ts'
import { Scan } from '../../../framework/scan.ts'
import { inRounds } from '../../../framework/dispatch/rounds.ts'
import { locatedAt, placedAt } from '../../../framework/dispatch/location.ts'
import { within } from '../../../../../runtime/time/timeout.ts'
import type { Cell } from '../../../../../runtime/cell/cell.ts'
import { sampleKey } from '../../../../features/sampler.ts'
import { defineCommand } from '../../../framework/define.ts'
import type { SampleResult, Sample, SampleOrder } from '../../../../features/sampler.ts'
import type { ThreadContext } from '../../../framework/context.ts'
import type { ThreadResult, Placed } from '../../../framework/dispatch/location.ts'
import type { Command } from '../../../framework/define.ts'

export interface TopInput {
  readonly path: string | undefined
  readonly sort: SampleOrder
  readonly every: number
  readonly count: number | undefined
  readonly limit: number
  readonly once: boolean
  readonly node: string | undefined
}

/** One sample. */
export interface Frame {
  readonly at: string
  /** The first node, if there are several. */
  readonly node: string
  /** The nodes included; omitted for a local query. */
  readonly nodes?: readonly string[]
  readonly sort: SampleOrder
  /** Actors sampled. */
  readonly actors: number
  /** Messages that they handled each second. */
  readonly rate: number
  readonly restarts: number
  readonly deadLetters: number
  readonly rows: readonly (Sample & Placed)[]
}

export const sampleOrders: readonly SampleOrder[] = ['mailbox', 'rate', 'restarts', 'wait', 'cpu']

export const top: Command<TopInput, Frame> = defineCommand({
  name: 'top',
  summary: 'Show the busiest actors, refreshed every second.',
  details:
    "Rates and CPU cover the last interval. CPU is an actor's share of its thread, excluding work after an await. WAIT is the age of its oldest queued message. Without a terminal, prints one sample.",
  risk: 'medium',
  role: 'view',
  answers: 'stream',
  parameters: {
    path: optional(path('only this actor and its descendants')),
    sort: optionOr(choice('sort key; default mailbox', sampleOrders), 'mailbox'),
    every: optionOr(duration('refresh interval; default 1s', { min: 100, max: 60_000 }), 1_000),
    count: option(count('stop after this many samples', { min: 1, max: 1_000_000 })),
    limit: optionOr(count('maximum number of rows; default 20', { min: 1, max: 1_000 }), 20),
    once: flag('print one sample'),
    node: acrossNodes('all'),
  },
  examples: ['top', 'top bank --sort wait', 'top --sort cpu', 'top --once --json'],
  runsIn: 'threads',
  where: ({ path: of, sort, limit }) => {
    const merge = (parts: readonly ThreadResult<Frame>[]): Frame => mergeFrames(parts, { sort, limit })
    if (of !== undefined) return { in: 'home', path: of, placed: (part) => merge([part]) }
    return { in: 'all', merge: (sources) => inRounds(sources, merge) }
  },
  across: {
    unasked: ({ path: of }) => (of === undefined ? 'all' : 'own'),
    merge: (sources, { sort, limit }) => inRounds(sources, (parts) => framesOfNodes(parts, { sort, limit })),
  },
  view: async () => (await import('./top.view.ts')).top,
  run(input, { local, signal }) {
    const sampler = local.operator.sampler()
    const look = (): SampleResult =>
      sampler.sample(scanned(local, input.path), local.runtime.host.clock.now(), {
        order: input.sort,
        limit: input.limit,
      })
    // Take a baseline sample for the rates.
    look()
    return frames(local, input, { look, signal })
  },
})

/** Merges the threads' frames from one round. */
export function mergeFrames(
  parts: readonly ThreadResult<Frame>[],
  { sort, limit }: Pick<TopInput, 'sort' | 'limit'>,
): Frame {
  return summed(
    parts.map(({ data, ...location }) => ({
      ...data,
      rows: data.rows.map((row) => placedAt(row, location)),
    })),
    { sort, limit },
  )
}

/** Merges the nodes' frames from one round. */
function framesOfNodes(
  parts: readonly ThreadResult<Frame>[],
  order: Pick<TopInput, 'sort' | 'limit'>,
): Frame {
  const all = parts.map(({ data }) => ({
    ...data,
    rows: data.rows.map((row) => locatedAt(row, data.node)),
  }))
  return { ...summed(all, order), nodes: all.map(({ node }) => node) }
}

function summed(all: readonly Frame[], { sort, limit }: Pick<TopInput, 'sort' | 'limit'>): Frame {
  const sum = (of: (frame: Frame) => number): number => all.reduce((total, frame) => total + of(frame), 0)
  const rows = all.flatMap((frame) => frame.rows)
  return {
    at:
      all
        .map(({ at }) => at)
        .toSorted()
        .at(-1) ?? '',
    node: all[0]?.node ?? '',
    sort,
    actors: sum(({ actors }) => actors),
    rate: sum(({ rate }) => rate),
    restarts: sum(({ restarts }) => restarts),
    deadLetters: sum(({ deadLetters }) => deadLetters),
    rows: rows.toSorted((a, b) => sampleKey(b, sort) - sampleKey(a, sort)).slice(0, limit),
  }
}

async function* frames(
  local: ThreadContext,
  input: TopInput,
  { look, signal }: { readonly look: () => SampleResult; readonly signal: AbortSignal },
): AsyncGenerator<Frame> {
  const { clock, totals, deadLetters } = local.runtime.host
  for (let left = input.once ? 1 : (input.count ?? Infinity); left > 0; left--) {
    await within(clock, { ms: input.every, signal }, new Promise<never>(() => {}))
    const { samples, ...sums } = look()
    yield {
      at: new Date(clock.wall()).toISOString(),
      node: local.name,
      sort: input.sort,
      ...sums,
      restarts: totals.restarts,
      deadLetters: deadLetters.total,
      rows: samples,
    }
  }
}

function* scanned(local: ThreadContext, of: string | undefined): Generator<Cell> {
  const scan = new Scan('top')
  for (const cell of actorsUnder(local, of)) {
    scan.step()
    yield cell
  }
}
