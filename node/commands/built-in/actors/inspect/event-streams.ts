// Streams selected lifecycle events from all threads or nodes.
import { interleaved } from '../../../framework/dispatch/interleave.ts'
import { eventsProbe } from '../../../admin/probes/lifecycle-events.ts'
import { nodeSources, threadSources } from '../../../framework/dispatch/open-sources.ts'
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
  const sources = threadSources({ node, command: eventsProbe, input, signal })
  return interleaved(sources, { recordsOf, compare: byTime, count: Infinity })
}

/** Streams from every node of the cluster. */
export function clusterEvents(
  node: CommandNode,
  input: EventsProbeInput,
  signal: AbortSignal,
): AsyncIterable<EventView> {
  const { coordinator, cluster } = node
  if (cluster === undefined || coordinator === undefined) return nodeEvents(node, input, signal)
  const command = { name: eventsProbe.name, run: () => nodeEvents(node, input, signal) }
  const sources = nodeSources({ node, command, input, signal }, () => ({
    members: [...cluster.facts.members()].filter(({ number }) => number !== cluster.member),
    isOwn: true,
    isNamed: false,
  }))
  return interleaved(sources, { recordsOf: recordsOfNode, compare: byTime, count: Infinity })
}
