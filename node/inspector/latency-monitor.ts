// Samples the operations of all nodes, and notices from the same readings when a node runs new versions.
import { nodeLatencies } from '../commands/admin/statistics/latencies.ts'
import { queryNodes } from '../commands/admin/statistics/node-query.ts'
import { builtInDefinitions } from '../server/telemetry/built-in-definitions.ts'
import { shared } from './feed.ts'
import { LatencyHistory, summaryOf } from './latency-history.ts'
import { addHistogram, emptyHistogram } from '../../runtime/cell/diagnostics/handler-latency.ts'
import { RecentFailures } from './app-health.ts'
import type { NodeLatencies, OperationStatistics } from '../commands/admin/statistics/statistics.ts'
import type { Node } from '../node.ts'
import type { LatencyRange, LatencySummary } from './latency-history.ts'
import type { Marker, Timeline } from './timeline.ts'
import { LastReadings } from './last-readings.ts'

const slowestListed = 20

export interface LatencyQuery {
  readonly range: number
  readonly definition: string | undefined
  readonly internals: boolean
}

export interface FailureRow {
  readonly subject: string
  readonly operation: string
  readonly code: string
  readonly isError: boolean
  readonly count: number
}

export interface OperationRow extends Omit<LatencySummary, 'rate'> {
  /** Such as `wallet add`. */
  readonly operation: string
}

export interface LatencyView extends LatencyRange {
  /** Since the nodes started, by their 95th percentile. */
  readonly slowest: readonly OperationRow[]
  /** Since the nodes started, most frequent first. */
  readonly failures: readonly FailureRow[]
  readonly markers: readonly Marker[]
  /** Nodes that did not respond to the last reading. */
  readonly incomplete: readonly string[]
  readonly isEnabled: boolean
}

export class LatencyMonitor {
  readonly failures: RecentFailures = new RecentFailures()
  readonly #node: Node
  readonly #timeline: Timeline
  readonly #history: LatencyHistory
  readonly #versions = new LastReadings<NodeLatencies['versions']>()
  #operations: OperationStatistics[] = []
  #incomplete: string[] = []

  constructor(node: Node, timeline: Timeline) {
    this.#node = node
    this.#timeline = timeline
    this.#history = new LatencyHistory(node.runtime.startedAtWallMs)
  }

  readonly sample: () => Promise<void> = shared(async () => {
    const answers = await queryNodes(this.#node, nodeLatencies, null)
    const readings = answers.flatMap(({ data }) => data ?? [])
    this.#incomplete = answers.filter(({ data }) => data === undefined).map(({ node }) => node)
    this.#operations = readings.flatMap(({ operations = [] }) => operations)
    const nowMs = this.#node.runtime.host.clock.wall()
    this.failures.add(readings, nowMs)
    this.#history.add(readings.map(bySubject), nowMs)
    for (const reading of readings) this.#noteDeployment(reading)
    for (const { node, versions } of readings) this.#versions.set(node, versions, nowMs)
    this.#versions.dropSilent()
  })

  async read({ range, definition, internals }: LatencyQuery): Promise<LatencyView> {
    await this.sample()
    const hidden = internals ? [] : await builtInDefinitions(this.#node, true)
    const isListed = (name: string): boolean =>
      name === definition ||
      !(hidden.includes(name.replace(/ \(.*/, '')) || (!internals && name.startsWith('inspector ')))
    const { points, definitions } = this.#history.read(
      range,
      definition === undefined ? isListed : (name) => name === definition,
    )
    const operations = this.#operations.filter((row) =>
      definition === undefined ? isListed(row.subject) : [row.subject, rowName(row)].includes(definition),
    )
    return {
      points,
      definitions: definitions.filter((row) => isListed(row.definition)),
      failures: failureRows(operations),
      slowest: slowestRows(operations),
      markers: this.#timeline.markers(points[0]?.atMs ?? Infinity),
      incomplete: this.#incomplete,
      isEnabled: this.#node.runtime.host.latencies !== undefined,
    }
  }

  /** A node with a new name, as in a rolling deployment of containers, is compared with all others. */
  #noteDeployment({ node, versions }: NodeLatencies): void {
    const own = this.#versions.get(node)
    const earlier = own === undefined ? this.#versions.all() : [own]
    const changed = Object.entries(versions).filter(
      ([name, version]) =>
        earlier.some((one) => (one[name] ?? version) !== version) &&
        earlier.every((one) => one[name] !== version),
    )
    if (changed.length > 0)
      this.#timeline.add(
        'deployment',
        node,
        '',
        changed.map(([name, version]) => `${name} version ${version}`).join(', '),
      )
  }
}

function bySubject(reading: NodeLatencies): NodeLatencies {
  if (reading.operations === undefined) return reading
  const definitions = Array.from(Map.groupBy(reading.operations, rowName), ([definition, rows]) => ({
    ...rows.reduce((sum, { latency }) => addHistogram(sum, latency), emptyHistogram()),
    definition,
  }))
  return { ...reading, definitions }
}

/** Steps and waits take far longer than messages, so each has a row of its own. */
function rowName({ subject, name }: OperationStatistics): string {
  return /^\((step|wait)/.test(name) ? `${subject} ${name}` : subject
}

function slowestRows(operations: readonly OperationStatistics[]): OperationRow[] {
  const byName = Map.groupBy(operations, ({ subject, name }) => `${subject} ${name}`)
  return Array.from(byName, ([operation, rows]) => {
    const total = rows.reduce((sum, { latency }) => addHistogram(sum, latency), emptyHistogram())
    const { count, failed, p50Ms, p95Ms, p99Ms } = summaryOf(total, 0)
    return { operation, count, failed, p50Ms, p95Ms, p99Ms }
  })
    .filter(({ count }) => count > 0)
    .toSorted((a, b) => (b.p95Ms ?? 0) - (a.p95Ms ?? 0))
    .slice(0, slowestListed)
}

function failureRows(operations: readonly OperationStatistics[]): FailureRow[] {
  const rows = new Map<string, FailureRow>()
  for (const { subject, name: operation, faults } of operations) {
    for (const { code, isError, count } of faults) {
      const key = `${subject} ${operation} ${code}`
      rows.set(key, { subject, operation, code, isError, count: count + (rows.get(key)?.count ?? 0) })
    }
  }
  return [...rows.values()].toSorted((a, b) => b.count - a.count)
}
