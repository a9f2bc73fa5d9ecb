// Turns the nodes' cumulative latency histograms into a history of the whole cluster.
import {
  addHistogram,
  emptyHistogram,
  latencyQuantile,
} from '../../runtime/cell/diagnostics/handler-latency.ts'
import type { LatencyHistogram } from '../../runtime/cell/diagnostics/handler-latency.ts'
import type { NodeLatencies } from '../commands/admin/statistics/statistics.ts'
import { LastReadings } from './last-readings.ts'

/** How far back the inspector's latency charts go. */
export const latencyHistoryMsMax = 86_400_000
export const latencySampleMs = 10_000

/** A range is read from the first tier that covers it. */
const tiers = [
  { slotMs: latencySampleMs, keptMs: 3_600_000 },
  { slotMs: 300_000, keptMs: latencyHistoryMsMax },
] as const

interface Slot {
  /** The time between the readings that it sums. */
  coveredMs: number
  readonly byDefinition: Map<string, LatencyHistogram>
}

/** A percentile is null if no message was handled. */
export interface LatencySummary {
  readonly count: number
  readonly failed: number
  /** Messages per second. */
  readonly rate: number
  readonly p50Ms: number | null
  readonly p95Ms: number | null
  readonly p99Ms: number | null
}

export interface LatencyRange {
  /** Over the whole range. */
  readonly definitions: readonly (LatencySummary & { readonly definition: string })[]
  /** Oldest first. */
  readonly points: readonly (LatencySummary & { readonly atMs: number })[]
}

export class LatencyHistory {
  readonly #tiers = tiers.map(({ slotMs, keptMs }) => ({ slotMs, keptMs, slots: new Map<number, Slot>() }))
  readonly #last = new LastReadings<NodeLatencies>()
  readonly #beganMs: number
  #sampledMs: number

  /** @param beganMs what a node handled before this time is left out */
  constructor(beganMs: number) {
    this.#beganMs = beganMs
    this.#sampledMs = beganMs
  }

  add(readings: readonly NodeLatencies[], nowMs: number): void {
    const added = readings.flatMap((reading) => this.#increase(reading, nowMs))
    for (const { slotMs, keptMs, slots } of this.#tiers) {
      const startMs = nowMs - (nowMs % slotMs)
      const slot = slots.get(startMs) ?? { coveredMs: 0, byDefinition: new Map() }
      slots.set(startMs, slot)
      slot.coveredMs += Math.max(0, nowMs - this.#sampledMs)
      for (const [definition, histogram] of added) addTo(slot.byDefinition, definition, histogram)
      for (const old of slots.keys()) if (old < nowMs - keptMs) slots.delete(old)
    }
    this.#last.dropSilent()
    this.#sampledMs = nowMs
  }

  /** @param isCharted selects the definitions that `points` sums */
  read(rangeMs: number, isCharted: (definition: string) => boolean): LatencyRange {
    const { slots = [] } = this.#tiers.find(({ keptMs }) => rangeMs <= keptMs) ?? {}
    const inRange = [...slots]
      .filter(([startMs]) => startMs >= this.#sampledMs - rangeMs)
      .toSorted(([a], [b]) => a - b)
    const totals = new Map<string, LatencyHistogram>()
    const points = inRange.map(([atMs, { coveredMs, byDefinition }]) => {
      const sum = emptyHistogram()
      for (const [definition, histogram] of byDefinition) {
        addTo(totals, definition, histogram)
        if (isCharted(definition)) addHistogram(sum, histogram)
      }
      return Object.assign(summaryOf(sum, coveredMs), { atMs })
    })
    const coveredMs = inRange.reduce((sum, [, slot]) => sum + slot.coveredMs, 0)
    return {
      points,
      definitions: Array.from(totals, ([definition, sum]) =>
        Object.assign(summaryOf(sum, coveredMs), { definition }),
      ),
    }
  }

  #increase(reading: NodeLatencies, atMs: number): [string, LatencyHistogram][] {
    const last = this.#last.get(reading.node)
    this.#last.set(reading.node, reading, atMs)
    if (last === undefined && reading.startedAtMs < this.#beganMs) return []
    const before = new Map(
      last?.startedAtMs === reading.startedAtMs ? last.definitions.map((row) => [row.definition, row]) : [],
    )
    return reading.definitions.flatMap((row) => {
      const increase = addHistogram(
        addHistogram(emptyHistogram(), row),
        before.get(row.definition) ?? emptyHistogram(),
        -1,
      )
      return increase.count > 0 ? [[row.definition, increase]] : []
    })
  }
}

function addTo(sums: Map<string, LatencyHistogram>, definition: string, histogram: LatencyHistogram): void {
  sums.set(definition, addHistogram(sums.get(definition) ?? emptyHistogram(), histogram))
}

export function summaryOf(histogram: LatencyHistogram, coveredMs: number): LatencySummary {
  const { count, failed } = histogram
  const quantile = (share: number): number | null => latencyQuantile(histogram, share) ?? null
  return {
    count,
    failed,
    rate: coveredMs > 0 ? (count * 1_000) / coveredMs : 0,
    p50Ms: quantile(0.5),
    p95Ms: quantile(0.95),
    p99Ms: quantile(0.99),
  }
}
