// What a source has to know about the sinks that its rows reach, and how they have changed since its last run.
import { hash } from 'node:crypto'
import { scopeOf } from './checkpoint.ts'
import { replacesEarlierRuns } from './endpoint.ts'
import type { Consumers } from '../definition/graph.ts'
import type { Endpoint } from '../definition/pipeline.ts'
import type { Targets } from './checkpoint.ts'
import type { Resolved } from './endpoint.ts'

export interface SinkNeeds {
  /** No sink would store a row twice if it were read again. */
  readonly allowsRepeats: boolean
  /** Every sink keeps the last row of each key. */
  readonly isUpserted: boolean
  /** The key of a sink that upserts the rows as they are. */
  readonly upsertKey: readonly string[] | undefined
  /** A sink adds the rows to those of earlier runs. */
  readonly isAccumulated: boolean
  readonly isPostgresCopy: boolean
  readonly isReplaced: boolean
  /** For each sink, whether it has a `parent`. */
  readonly replacesChildren: readonly boolean[]
  /** Unknown if a sink is invalid. */
  readonly targets: Targets | undefined
}

export const accumulates = (sink: Endpoint): boolean => sink['mode'] === 'append' || sink['mode'] === 'upsert'

export async function needsOfSinks(
  consumers: Consumers | undefined,
  resolve: (sink: Endpoint) => Promise<Resolved>,
): Promise<SinkNeeds> {
  const { sinks = [], transforms = [], isDirect = false } = consumers ?? {}
  // A sink reports its own invalid options.
  const resolved = await Promise.all(sinks.map((sink) => resolve(sink).catch(() => undefined)))
  const replaces = sinks.map((sink, index) => replacesEarlierRuns(sink, resolved[index]))
  const upserts = resolved.map((sink) => sink?.options['mode'] === 'upsert')
  const targets: Record<string, string> = {}
  for (const [index, sink] of resolved.entries()) {
    if (sink === undefined) continue
    const scope = scopeOf(sink)
    targets[scope] = hash('sha256', JSON.stringify([targets[scope], transforms[index]])).slice(0, 12)
  }
  return {
    allowsRepeats: upserts.every((isUpsert, index) => isUpsert || replaces[index]),
    isUpserted: sinks.length > 0 && !upserts.includes(false),
    upsertKey: isDirect
      ? (resolved[upserts.indexOf(true)]?.options['key'] as string[] | undefined)
      : undefined,
    isAccumulated: sinks.some(accumulates),
    replacesChildren: sinks.map((sink) => sink['parent'] !== undefined),
    isReplaced: replaces.includes(true),
    isPostgresCopy: isDirect && resolved.every((sink) => sink?.connector.name === 'postgres'),
    targets: consumers === undefined || resolved.includes(undefined) ? undefined : targets,
  }
}

/** Why the rows of earlier runs may be missing from a target, or differ from what they would be now. */
export function targetChange(
  before: Targets | undefined,
  now: Targets | undefined,
): 'added' | 'transformed' | undefined {
  if (before === undefined || now === undefined) return undefined
  const scopes = Object.keys(now)
  if (scopes.some((scope) => before[scope] === undefined)) return 'added'
  return scopes.some((scope) => before[scope] !== now[scope]) ? 'transformed' : undefined
}

/** Whether two sinks write one table, without a column of their scopes that tells their rows apart. */
export function overlaps(a: Resolved, b: Resolved): boolean {
  const [first, second] = [a, b].map(({ connector, options }) => {
    const table = [options['schema'] ?? [], options['table']]
      .flat()
      .join('.')
      .replace(/^public\./, '')
    const place = {
      ...options,
      scope: undefined,
      schema: undefined,
      table: connector.isLocal ? table.toLowerCase() : table,
    }
    return {
      table: scopeOf({ connector, options: place }),
      scope: (options['scope'] ?? {}) as Record<string, string | number>,
    }
  })
  const isApart = Object.entries(first?.scope ?? {}).some(
    ([name, value]) => String(second?.scope[name] ?? value) !== String(value),
  )
  return a.options['table'] !== undefined && first?.table === second?.table && !isApart
}

/** An upsert of unnested rows cannot know by itself that an item has left its list. */
export function* childRowWarnings(consumers: Consumers | undefined): Generator<string> {
  for (const [index, sink] of consumers?.sinks.entries() ?? []) {
    const code = JSON.stringify(consumers?.transforms?.[index] ?? '')
    if (sink['mode'] !== 'upsert' || !/unnest\s*\(/i.test(code)) continue
    if (sink['parent'] === undefined)
      yield `Unnested rows stay in "${String(sink['table'])}" when their parent no longer has them; set parent on the sink to replace them`
    else if (!/left\s+(outer\s+)?join/i.test(code))
      yield 'A parent whose list becomes empty keeps its stored rows; use LEFT JOIN unnest(…) ON true to deliver it'
  }
}
