// tail: streams lifecycle events.
import { isUnder } from '../../../framework/dispatch/actor-lookup.ts'
import { Feed } from '../../../framework/dispatch/feed.ts'
import { subscribeToEvents } from '../../../admin/probes/event-subscription.ts'
import { eventView } from '../../../framework/format/event-view.ts'
import { interleaved } from '../../../framework/dispatch/interleave.ts'
import {
  acrossNodes,
  choice,
  count,
  duration,
  option,
  optional,
  path,
} from '../../../framework/parameters.ts'
import { eventKinds } from '../../../../../runtime/cell/diagnostics/event-log.ts'
import type { EventKind, LifecycleEvent } from '../../../../../runtime/cell/diagnostics/event-log.ts'
import type { EventView } from '../../../framework/format/event-view.ts'
import type { ThreadContext } from '../../../framework/context.ts'
import { placedAt } from '../../../framework/dispatch/location.ts'
import { defineCommand } from '../../../framework/define.ts'
import type { SourceBatch } from '../../../framework/dispatch/source.ts'
import type { Command } from '../../../framework/define.ts'

export interface TailInput {
  readonly path: string | undefined
  readonly kind: EventKind | undefined
  readonly since: number | undefined
  readonly for: number | undefined
  readonly count: number | undefined
  readonly node: string | undefined
}

const dayMs = 86_400_000

export const tail: Command<TailInput, EventView> = defineCommand({
  name: 'tail',
  summary: 'Stream actor lifecycle events until cancelled or a limit is reached.',
  details:
    'Lines written with self.log are events of kind "log". With PATH, events from all cluster nodes are included.',
  risk: 'medium',
  role: 'view',
  answers: 'stream',
  parameters: {
    path: optional(path('only this actor and its descendants')),
    kind: option(choice('only events of this kind', eventKinds)),
    since: option(duration('start with retained events up to this age', { min: 1, max: dayMs })),
    for: option(duration('stop after this duration', { min: 1, max: dayMs })),
    count: option(count('stop after this many events', { min: 1, max: 1_000_000 })),
    node: acrossNodes('this one'),
  },
  examples: ['tail', 'tail clicks --for 10s', 'tail --since 5m --kind failed --count 20'],
  runsIn: 'threads',
  where: ({ count: most }) => ({
    in: 'all',
    merge: (sources) => interleaved(sources, { recordsOf, compare: byTime, count: most ?? Infinity }),
  }),
  across: {
    unasked: ({ path: of }) => (of === undefined ? 'own' : 'all'),
    merge: (sources, { count: most }) =>
      interleaved(sources, { recordsOf: recordsOfNode, compare: byTime, count: most ?? Infinity }),
  },
  view: async () => (await import('./tail.view.ts')).tail,
  run: (input, { local, signal }) => filteredEvents(local, input, follow(local, input, signal)),
})

/** A thread's batch, with a warning if events were dropped. */
export function recordsOf(batch: SourceBatch<EventView>): EventView[] {
  const { records } = batch
  return withLost(
    records.map((record) => placedAt(record, batch)),
    batch,
    'thread',
  )
}

/** Like `recordsOf` for a node's batch, whose records already carry their origin. */
export function recordsOfNode(batch: SourceBatch<EventView>): EventView[] {
  return withLost([...batch.records], batch, 'node')
}

function withLost(
  records: EventView[],
  { dropped, slot }: SourceBatch<EventView>,
  of: 'thread' | 'node',
): EventView[] {
  const [first] = records
  if (dropped === 0 || first === undefined) return records
  const text = `warn: dropped ${dropped} events from this ${of}: the reader is too slow`
  const whose = of === 'thread' ? `thread ${slot}` : (first.node ?? '')
  return [{ ...first, kind: 'log', path: whose, text, detail: { dropped } }, ...records]
}

/** The older one first. */
export function byTime(a: EventView, b: EventView): number {
  return a.at < b.at ? -1 : a.at > b.at ? 1 : 0
}

async function* filteredEvents(
  local: ThreadContext,
  input: TailInput,
  feed: Feed<LifecycleEvent>,
): AsyncGenerator<EventView> {
  let left = input.count ?? Infinity
  for await (const event of feed) {
    if (input.kind !== undefined && event.kind !== input.kind) continue
    if (!isUnder(event.subject.path, input.path)) continue
    yield eventView(local, event)
    left--
    if (left === 0) return
  }
}

/** Retained events within `since`, followed by live events. */
function follow(local: ThreadContext, input: TailInput, signal: AbortSignal): Feed<LifecycleEvent> {
  const { events, clock } = local.runtime.host
  const end = (): void => feed.end()
  const unfollow = subscribeToEvents(local, 'follow the events', (event) => feed.push(event))
  const alarm = input.for === undefined ? undefined : clock.alarm(clock.now() + input.for, end)
  const feed = new Feed<LifecycleEvent>(() => {
    unfollow()
    alarm?.cancel()
    signal.removeEventListener('abort', end)
  })
  if (input.since !== undefined) {
    const fromMs = clock.wall() - local.runtime.startedAtWallMs - input.since
    for (const event of events.recent()) if (event.atMs >= fromMs) feed.push(event)
  }
  if (signal.aborted) end()
  signal.addEventListener('abort', end, { once: true })
  return feed
}
