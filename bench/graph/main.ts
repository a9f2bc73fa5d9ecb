// The knowledge graph's size, reopening, queries and sync. GRAPH_NODES sets the size; each node has five edges.
import { once } from 'node:events'
import { mkdtempDisposableSync, readdirSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { openDevice } from 'troupe/graph'
import { QueryCompiler } from '../../actors/graph/store/query-compiler.ts'
import { linkedFolder, repeatedImport } from './folder.ts'
import { prefixSearch } from './search.ts'
import { storage } from './storage.ts'
import type { Graph, Operation, Query } from 'troupe/graph'
import type { Report, Workloads } from '../standalone.ts'

const nodeCount = Number(process.env['GRAPH_NODES'] ?? 20_000)
const batchSize = 2_000
const mebibyte = 2 ** 20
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

function twoHops(id: string): Query {
  return {
    match: [
      { node: 'a', id },
      { from: 'a', type: 'cites', to: 'b' },
      { from: 'b', type: 'cites', to: 'c' },
    ],
    select: ['c', 'c.title'],
  }
}

/** Queries per second of CPU time. */
function rate(query: (id: string) => unknown): number {
  const count = 3_000
  const before = process.cpuUsage()
  for (let index = 0; index < count; index++) query(`n${scatter(index, nodeCount)}`)
  const { user, system } = process.cpuUsage(before)
  return (count * 1e6) / (user + system)
}

/** The baseline is the generated SQL, prepared once and without the calls that enforce the budget. */
function compareQueries(graph: Graph, report: Report): void {
  const { sql, values } = new QueryCompiler(undefined).compile(twoHops('n0'))
  const statement = graph.index.database.connection.prepare(sql.replace(/step\([\w.]+\) AND /g, ''))
  const rates = { troupe: [] as number[], sqlite: [] as number[] }
  const runs = 5
  for (let run = 0; run < runs; run++) {
    rates.sqlite.push(rate((id) => statement.all(...values.with(0, id))))
    rates.troupe.push(rate((id) => graph.query(twoHops(id))))
  }
  for (const [peer, measured] of Object.entries(rates))
    report({ peer, metric: 'two hops', value: quantile(measured, 0.5), unit: 'queries/s', runs })
}

export const workloads: Workloads = {
  folder: linkedFolder,
  import: repeatedImport,
  search: prefixSearch,
  storage,

  async size(report) {
    const show = (metric: string, value: number, unit: string): void =>
      report({ peer: 'troupe', metric, value, unit })
    using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-bench-'))
    const first = await openDevice(folder.path)
    const before = process.cpuUsage()
    await fill(first.graph, nodeCount)
    await first.close()
    const { user, system } = process.cpuUsage(before)
    show(`write ${nodeCount} nodes`, (user + system) / 1e6, 'CPU s')
    show(
      'disk',
      readdirSync(folder.path).reduce((sum, file) => sum + statSync(join(folder.path, file)).size, 0) /
        mebibyte,
      'MiB',
    )
    const startedMs = performance.now()
    await using device = await openDevice(folder.path)
    device.graph.query(twoHops('n0'))
    show('reopen and query', performance.now() - startedMs, 'ms')
    compareQueries(device.graph, report)
    show('peak memory', process.resourceUsage().maxRSS / 1_024, 'MiB')
  },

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
