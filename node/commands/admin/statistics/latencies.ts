// Sums the latency histograms and operations of a node's threads, so that they never fall while the node runs.
import { addHistogram, emptyHistogram } from '../../../../runtime/diagnostics/handler-latency.ts'
import { gather } from '../../framework/dispatch/gather.ts'
import { threadTimeoutMs } from './node-query.ts'
import { OperationTotals } from './operation-totals.ts'
import type { OperationMeter } from '../../../../runtime/diagnostics/operations.ts'
import type { LatencyHistogram } from '../../../../runtime/diagnostics/handler-latency.ts'
import type { CommandNode } from '../../framework/context.ts'
import type { Probe } from '../../framework/dispatch/probe.ts'
import type { NodeQuery } from './node-query.ts'
import type { DefinitionLatency, NodeLatencies } from './statistics.ts'

/** The last reading of every thread that a node has had, by thread id and definition. */
const readings = new WeakMap<object, Map<number, Map<string, DefinitionLatency>>>()
const totals = new WeakMap<object, OperationTotals>()
let queries = 0

export const latenciesProbe: Probe<
  null,
  { handlers: DefinitionLatency[]; operations: ReturnType<OperationMeter['read']> }
> = {
  name: 'thread-latencies',
  run: ({ runtime }) => ({
    operations: runtime.host.operations.read(),
    handlers: Array.from(runtime.host.latencies?.byDefinition ?? [], ([definition, histogram]) => ({
      ...histogram,
      definition,
      buckets: [...histogram.buckets],
    })),
  }),
}

export const nodeLatencies: NodeQuery<NodeLatencies> = {
  name: 'node-latencies',
  async run(node, _input, signal) {
    const sequence = ++queries
    const { parts } = await gather(node, latenciesProbe, { input: null, signal, ms: threadTimeoutMs })
    const threads = readings.get(node.runtime) ?? new Map<number, Map<string, DefinitionLatency>>()
    readings.set(node.runtime, threads)
    const operations = totals.get(node.runtime) ?? new OperationTotals(node)
    totals.set(node.runtime, operations)
    for (const { id, data } of parts) {
      operations.add(id, sequence, data.operations)
      const rows = threads.get(id) ?? new Map<string, DefinitionLatency>()
      threads.set(id, rows)
      // Concurrent queries may finish in any order.
      for (const row of data.handlers)
        if (row.count > (rows.get(row.definition)?.count ?? 0)) rows.set(row.definition, row)
    }
    const sums = new Map<string, LatencyHistogram>()
    for (const row of threads.values().flatMap((rows) => rows.values()))
      sums.set(row.definition, addHistogram(sums.get(row.definition) ?? emptyHistogram(), row))
    return {
      node: node.name,
      startedAtMs: node.runtime.startedAtWallMs,
      definitions: Array.from(sums, ([definition, sum]) => Object.assign(sum, { definition })),
      operations: operations.read(),
      versions: versionsOf(node),
    }
  },
}

function versionsOf({ definitions }: CommandNode): Record<string, number> {
  return Object.fromEntries(definitions.list().map(({ definition }) => [definition.name, definition.version]))
}
