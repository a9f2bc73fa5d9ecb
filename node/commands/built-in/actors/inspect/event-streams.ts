// Streams selected lifecycle events from all threads or nodes.
import { interleaved } from '../../../framework/dispatch/interleave.ts'
import { eventsProbe } from '../../../admin/probes/lifecycle-events.ts'
import { NodeSources } from '../../../framework/dispatch/node-sources.ts'
import { openRemote } from '../../../framework/dispatch/command-client.ts'
import { openSource, ThreadSources } from '../../../framework/dispatch/thread-sources.ts'
import { byTime, recordsOf, recordsOfNode } from './tail.ts'
import type { CommandNode } from '../../../framework/context.ts'
import type { EventView } from '../../../framework/format/event-view.ts'
import type { EventsProbeInput } from '../../../admin/probes/lifecycle-events.ts'

/**
 * Starts immediately and runs until aborted. The caller must iterate it.
 * @throws {Fault} `followers-full`
 */
export function nodeEvents(
  node: CommandNode,
  input: EventsProbeInput,
  signal: AbortSignal,
): AsyncIterable<EventView> {
  if (node.coordinator === undefined) return eventsProbe.run(node, input, { signal })
  const sources = new ThreadSources<EventView>(node, (location) =>
    openSource({ node, command: eventsProbe, input, signal }, location),
  )
  return interleaved(sources, { recordsOf, compare: byTime, count: Infinity })
}

/** Streams from every node of the cluster. */
export function clusterEvents(
  node: CommandNode,
  input: EventsProbeInput,
  signal: AbortSignal,
): AsyncIterable<EventView> {
  const { coordinator, name, cluster, runtime } = node
  if (cluster === undefined || coordinator === undefined) return nodeEvents(node, input, signal)
  const sources = new NodeSources<EventView>({
    name,
    clock: runtime.host.clock,
    asked: () => ({
      members: [...cluster.facts.members()].filter(({ number }) => number !== cluster.member),
      isOwn: true,
      isNamed: false,
    }),
    own: () => nodeEvents(node, input, signal),
    remote: ({ number }) =>
      openRemote({ coordinator, thread: -number, name: eventsProbe.name, input }, signal),
  })
  return interleaved(sources, { recordsOf: recordsOfNode, compare: byTime, count: Infinity })
}
