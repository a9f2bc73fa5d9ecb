// Sums the latency histograms and operations of a node's threads, so that they never fall while the node runs.
import { addHistogram, emptyHistogram } from '../../../../runtime/cell/diagnostics/handler-latency.ts'
import { gather } from '../../framework/dispatch/gather.ts'
import { threadTimeoutMs } from './node-query.ts'
import { OperationTotals } from './operation-totals.ts'
import type { OperationMeter } from '../../../../runtime/cell/diagnostics/operations.ts'
import type { LatencyHistogram } from '../../../../runtime/cell/diagnostics/handler-latency.ts'
import type { CommandNode } from '../../framework/context.ts'
import type { Probe } from '../../framework/dispatch/probe.ts'
import type { NodeQuery } from './node-query.ts'
import type { DefinitionLatency, NodeLatencies } from './statistics.ts'

/** The last reading by thread id and definition. */
type Readings = Map<number, Map<string, DefinitionLatency>>

/** Stands for the sum of all retired threads. */
const retiredId = -1
/** A query that is still running may have a reading of a thread that has just ended, so the newest ones stay apart. */
const endedThreadsKept = 64

const readings = new WeakMap<object, Readings>()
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
    const { parts, silent } = await gather(node, latenciesProbe, { input: null, signal, ms: threadTimeoutMs })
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
    if (silent.length === 0) {
      const ended = [...threads.keys()].filter(
        (id) => id !== retiredId && parts.every((part) => part.id !== id),
      )
      for (const id of ended.slice(0, -endedThreadsKept)) {
        operations.retire(id)
        retire(threads, id)
      }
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

function retire(threads: Readings, id: number): void {
  const sums = threads.get(retiredId) ?? new Map<string, DefinitionLatency>()
  for (const [definition, row] of threads.get(id) ?? [])
    sums.set(definition, { ...addHistogram(sums.get(definition) ?? emptyHistogram(), row), definition })
  threads.set(retiredId, sums).delete(id)
}

function versionsOf({ definitions }: CommandNode): Record<string, number> {
  return Object.fromEntries(definitions.list().map(({ definition }) => [definition.name, definition.version]))
}
