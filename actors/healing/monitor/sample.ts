// One reading of a node.
import type { OperationReading } from '../finding.ts'
import type { Hotspots, NodeLatencies, NodeStatistics, PoolStatus } from 'troupe'
import type { CheckResult } from './checks.ts'

export interface Sample extends Hotspots {
  readonly node: string
  readonly atMs: number
  /** `cpu`, `load`, `memory`, `disk`, `lagMs`, `heapBytes SLOT`, `linkMs PEER` and others. */
  readonly gauges: Readonly<Record<string, number>>
  readonly metrics: ReadonlyMap<string, number>
  readonly operations?: readonly OperationReading[]
  /** Of the operations, by monitored definition or command. */
  readonly latencies?: NodeLatencies['definitions']
  readonly pools: ReadonlyMap<string, PoolStatus>
  readonly slowness?: NodeStatistics['slowness']
  readonly blockingSteps?: NodeStatistics['blockingSteps']
  readonly checks: readonly CheckResult[]
  /** Slots of the worker threads. */
  readonly workers: readonly number[]
}
