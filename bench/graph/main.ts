// The knowledge graph's size, folders, search, storage and sync.
import { once } from 'node:events'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { openDevice } from 'troupe/graph'
import { linkedFolder, repeatedImport } from './folder.ts'
import { scale } from './scale.ts'
import { prefixSearch } from './search.ts'
import { storage } from './storage.ts'
import type { Graph, Operation } from 'troupe/graph'
import type { Workloads } from '../standalone.ts'

const nodeCount = Number(process.env['GRAPH_NODES'] ?? 20_000)
const batchSize = 2_000
const scatter = (seed: number, size: number): number => (Math.imul(seed + 1, 2_654_435_761) >>> 0) % size
const quantile = (values: number[], share: number): number =>
  values.toSorted((a, b) => a - b)[Math.floor(values.length * share)] ?? 0

async function fill(graph: Graph, count: number): Promise<void> {
  for (let start = 0; start < count; start += batchSize) {
    const end = Math.min(count, start + batchSize)
    const operations: Operation[] = []
    for (let node = start; node < end; node++)
      operations.push({ op: 'put', id: `n${node}`, text: `Note about topic ${node % 1_000}` })
    for (let node = start; node < end; node++) {
      const targets = new Set<number>()
      for (let seed = node * 5; targets.size < Math.min(5, end); seed++) targets.add(scatter(seed, end))
      for (const target of targets)
        operations.push({ op: 'link', from: `n${node}`, type: 'cites', to: `n${target}` })
    }
    graph.update(operations)
    await nextTurn()
  }
}

export const workloads: Workloads = {
  folder: linkedFolder,
  import: repeatedImport,
  size: scale,
  search: prefixSearch,
  storage,

  async sync(report) {
    const runs = 100
    for (const size of [100, Math.min(nodeCount, 20_000)]) {
      using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-bench-'))
      await using sender = await openDevice(join(folder.path, 'sender'))
      await using receiver = await openDevice(join(folder.path, 'receiver'))
      const arrived = async (): Promise<void> => {
        while (receiver.graph.version < sender.graph.version) await once(receiver.graph, 'changed')
      }
      const { id } = await receiver.sync.pair((await sender.sync.invite()).code)
      // Waits for the exchange of chat keys, which would count as traffic.
      await receiver.chat.send(id, 'ready')
      await fill(sender.graph, size)
      await arrived()
      const { sentBytes } = sender.sync.counters
      const latencies: number[] = []
      for (let edit = 0; edit < runs; edit++) {
        const startedMs = performance.now()
        sender.graph.update([{ op: 'put', id: `n${edit}`, text: `Note about topic ${edit}, edited` }])
        await arrived()
        latencies.push(performance.now() - startedMs)
      }
      report({
        peer: 'troupe',
        metric: `edit p95, ${size} nodes`,
        value: quantile(latencies, 0.95),
        unit: 'ms',
        runs,
      })
      report({
        peer: 'troupe',
        metric: `edit size, ${size} nodes`,
        value: (sender.sync.counters.sentBytes - sentBytes) / runs,
        unit: 'bytes',
        runs,
      })
    }
  },
}
