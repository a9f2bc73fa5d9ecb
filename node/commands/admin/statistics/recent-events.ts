// Reads the failures, failovers and moves that are still in the event logs of a node's threads.
import { eventView } from '../../framework/format/event-view.ts'
import { gather } from '../../framework/dispatch/gather.ts'
import { threadTimeoutMs } from './node-query.ts'
import type { EventKind } from '../../../../runtime/cell/diagnostics/event-log.ts'
import type { NodeQuery } from './node-query.ts'
import type { Probe } from '../../framework/dispatch/probe.ts'
import type { RecentEvent } from './statistics.ts'

/** Events of one kind that a thread reports, so that a crash loop does not hide other events. */
const eventsPerKindMax = 30

const routine: ReadonlySet<EventKind> = new Set([
  'spawned',
  'started',
  'stopped',
  'halted',
  'backoff',
  'activated',
  'passivated',
  'log',
])

export const recentEventsProbe: Probe<null, RecentEvent[]> = {
  name: 'thread-events',
  run(local) {
    const { host, startedAtWallMs } = local.runtime
    const notable = host.events.recent().filter(({ kind }) => !routine.has(kind))
    return [...Map.groupBy(notable, ({ kind }) => kind).values()]
      .flatMap((events) => events.slice(-eventsPerKindMax))
      .map((event) => {
        const { seq, at, kind, path, text } = eventView(local, event)
        const id = `${local.name}:${host.keyBase}:${startedAtWallMs}:${seq}`
        return { id, node: local.name, at, kind, path, text: text.slice(0, 300) }
      })
  },
}

export const nodeRecentEvents: NodeQuery<RecentEvent[]> = {
  name: 'node-events',
  async run(node, _input, signal) {
    const { parts } = await gather(node, recentEventsProbe, { input: null, signal, ms: threadTimeoutMs })
    return parts.flatMap(({ data }) => data)
  },
}
