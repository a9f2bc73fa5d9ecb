// Learns each definition's traffic and latency across the cluster, and reports lasting departures from them.
import { addHistogram, emptyHistogram, latencyQuantile } from 'troupe'
import { append } from '../monitor/history.ts'
import { isWithin } from '../monitor/usual-range.ts'
import { Baseline } from './baseline.ts'
import { anomalyThreshold } from './detector.ts'
import type { LatencyHistogram } from 'troupe'
import type { Finding, NodeHealth, Outcomes, Range } from '../finding.ts'
import type { History } from '../monitor/history.ts'
import type { StoredBaseline } from './baseline.ts'
import { forgetAbsentNodes } from './absent-nodes.ts'

/** Definitions whose traffic and latency the healing loop learns. */
const learnedDefinitionsMax = 100
const windowSamples = 5
const warmupSamples = 20
/** Values are learned this late, so that the start of an anomaly does not widen the range. */
const learningDelaySamples = 10
/** The detector needs 32 samples, and after an anomaly it reports no similar one for 60. */
const detectorSamples = 61
const samplesPerSave = 900
/** How long before an expected peak the cluster grows. */
const leadMs = 600_000
/** A spike has at least this many successes per second, and this multiple of the usual rate. */
const [spikePerSecond, spikeFactor] = [5, 2]
const halfHourMs = 1_800_000

interface Interval extends Outcomes {
  readonly elapsedMs: number
  readonly latency: LatencyHistogram
}

export interface LevelSample {
  readonly atMs: number
  readonly leader: string
  readonly nodes: readonly Pick<NodeHealth, 'node' | 'latencies'>[]
  readonly traffic: ReadonlyMap<string, Outcomes>
}

interface Measure {
  readonly name: string
  readonly kind: Finding['kind']
  /** Maps a value to the scale on which it is learned. */
  scale(value: number): number
  usual(baseline: Baseline, atMs: number): Range | undefined
  describe(definition: string, value: number, usual: Range): string
}

/** Ranges are stored as JSON, which has no infinity. */
const unbounded = Number.MAX_VALUE

const latency: Measure = {
  name: 'latencyMs',
  kind: 'service-slow',
  scale: Math.log1p,
  usual(baseline, atMs) {
    const level = Math.max(baseline.stored.mean, baseline.expected(atMs) ?? 0)
    const factor = Math.max(4, Math.exp(4 * Math.sqrt(baseline.stored.variance)))
    return { low: 0, high: Math.max(250, factor * Math.expm1(level)) }
  },
  describe: (definition, value, { high }) =>
    `A tenth of the requests to ${definition} take ${Math.round(value)} ms or more; up to ${Math.round(high)} ms is usual`,
}

const messageRate: Measure = {
  name: 'messageRate',
  kind: 'traffic-drop',
  scale: Math.log1p,
  // Batches end and shops close, so only steady traffic that the weekly profile expects around this time can be missed.
  usual(baseline, atMs) {
    const lows = [-halfHourMs, 0, halfHourMs].map((offsetMs) => baseline.weeklyLow(atMs + offsetMs) ?? 0)
    const rate = Math.expm1(Math.min(baseline.stored.mean, ...lows))
    return rate >= 2 && baseline.stored.variance < 0.25 ? { low: rate / 10, high: unbounded } : undefined
  },
  describe: (definition, value, { low }) =>
    `${definition} gets ${value.toFixed(1)} messages per second; at least ${low.toFixed(1)} are usual at this time`,
}

interface Level {
  readonly baseline: Baseline
  readonly unlearned: number[]
  samples: number
  /** The sample up to which the detector allows a symptom to begin. */
  suspectUntil: number
  finding: Finding | undefined
}

export class ServiceLevels {
  /** The values of the last sample, by series. */
  latest: Map<string, number> = new Map()
  readonly #stored: ReadonlyMap<string, StoredBaseline>
  readonly #history: History
  readonly #levels = new Map<string, Level>()
  readonly #windows = new Map<string, Interval[]>()
  readonly #histograms = new Map<string, Map<string, LatencyHistogram>>()
  readonly #unsaved = new Map<string, StoredBaseline>()
  #previousMs: number | undefined

  constructor(stored: ReadonlyMap<string, StoredBaseline>, history: History) {
    this.#stored = stored
    this.#history = history
  }

  /** Learns the sum of the nodes' loads, and returns what the profile expects now or shortly. */
  addLoad(nodes: readonly Pick<NodeHealth, 'load'>[], atMs: number): number {
    const level = this.#levelOf('load')
    if (nodes.length > 0)
      this.#record(
        'load',
        level,
        nodes.reduce((sum, { load }) => sum + load, 0),
        atMs,
      )
    return Math.max(level.baseline.expected(atMs) ?? 0, level.baseline.expected(atMs + leadMs) ?? 0)
  }

  add({ atMs, leader, nodes, traffic }: LevelSample): Finding[] {
    const elapsedMs = atMs - (this.#previousMs ?? atMs)
    this.#previousMs = atMs
    this.latest = new Map()
    const latencies = this.#increases(nodes)
    if (elapsedMs <= 0) return []
    for (const definition of traffic.keys())
      if (!this.#windows.has(definition) && this.#windows.size < learnedDefinitionsMax)
        this.#windows.set(definition, [])
    for (const [definition, window] of this.#windows) {
      const { succeeded = 0, failed = 0 } = traffic.get(definition) ?? {}
      append(
        window,
        { succeeded, failed, elapsedMs, latency: latencies.get(definition) ?? emptyHistogram() },
        windowSamples,
      )
      const total = (key: 'succeeded' | 'failed' | 'elapsedMs'): number =>
        window.reduce((sum, one) => sum + one[key], 0)
      const messages = total('succeeded') + total('failed')
      const times = window.reduce((sum, one) => addHistogram(sum, one.latency), emptyHistogram())
      const about = {
        subject: definition,
        node: leader,
        throughput: (1_000 * total('succeeded')) / total('elapsedMs'),
      }
      this.#judge(messageRate, about, (1_000 * messages) / total('elapsedMs'), atMs)
      this.#history.add(`definition ${definition} errorShare`, atMs, total('failed') / messages)
      const isJudged =
        times.count >= 5 && (total('failed') > 0 || !this.#isSpike(definition, about.throughput))
      this.#judge(latency, about, isJudged ? latencyQuantile(times, 0.9) : undefined, atMs)
    }
    return [...this.#levels.values()].flatMap(({ finding }) => finding ?? [])
  }

  /** Accepts the level of a dismissed symptom as normal. */
  accept({ series = '' }: Finding): void {
    const level = this.#levels.get(series)
    if (level?.finding === undefined) return
    level.finding = undefined
    Object.assign(level.baseline.stored, { count: 0, mean: 0, variance: 0 })
    this.#unsaved.set(series, level.baseline.stored)
  }

  takeUnsaved(): [string, StoredBaseline][] {
    const unsaved = [...this.#unsaved]
    this.#unsaved.clear()
    return unsaved
  }

  /** Requests wait in mailboxes during a spike, although the service does more than usual. An open symptom is still judged. */
  #isSpike(definition: string, throughput: number): boolean {
    const { mean, count } = this.#levelOf(`definition ${definition} ${messageRate.name}`).baseline.stored
    const { finding, baseline } = this.#levelOf(`definition ${definition} ${latency.name}`)
    const hasLearned = Math.min(count, baseline.stored.count) >= warmupSamples
    return (
      hasLearned &&
      finding === undefined &&
      throughput >= Math.max(spikePerSecond, spikeFactor * Math.expm1(mean))
    )
  }

  /** The detector decides whether a symptom begins, and the baseline how long it lasts. */
  #judge(
    measure: Measure,
    about: Pick<Finding, 'subject' | 'node' | 'throughput'>,
    value: number | undefined,
    atMs: number,
  ): void {
    const series = `definition ${about.subject} ${measure.name}`
    const level = this.#levelOf(series)
    const { baseline, finding } = level
    if (value === undefined) {
      // Without data, a symptom neither ends nor gets confirmed.
      level.finding = finding && { ...finding, isConfirmed: false }
      return
    }
    this.latest.set(series, value)
    const [score = 0] = this.#history.add(series, atMs, value).last(1).scores
    if (score >= anomalyThreshold) level.suspectUntil = level.samples + detectorSamples
    const mayBegin = baseline.stored.count >= warmupSamples && level.samples <= level.suspectUntil
    const usual = finding?.usual ?? (mayBegin ? measure.usual(baseline, atMs) : undefined)
    if (usual === undefined || isWithin(value, usual)) {
      level.finding = undefined
      if (level.unlearned.push(measure.scale(value)) > learningDelaySamples)
        baseline.learn(level.unlearned.shift() as number)
    } else {
      level.unlearned.length = 0
      const summary = measure.describe(about.subject, value, usual)
      level.finding = { ...about, kind: measure.kind, severity: 'warning', summary, value, series, usual }
    }
    this.#record(series, level, measure.scale(value), atMs)
  }

  /** A young baseline is stored at doubling intervals. */
  #record(name: string, level: Level, value: number, atMs: number): void {
    level.baseline.record(value, atMs)
    const samples = ++level.samples
    const isDue =
      samples < samplesPerSave
        ? samples >= 32 && Number.isInteger(Math.log2(samples))
        : samples % samplesPerSave === 0
    if (isDue) this.#unsaved.set(name, level.baseline.stored)
  }

  #levelOf(name: string): Level {
    const level = this.#levels.get(name) ?? {
      baseline: new Baseline(this.#stored.get(name)),
      unlearned: [],
      samples: 0,
      suspectUntil: detectorSamples,
      finding: undefined,
    }
    this.#levels.set(name, level)
    return level
  }

  /** The operations since each node's previous report. Histograms start again with their node. */
  #increases(nodes: LevelSample['nodes']): Map<string, LatencyHistogram> {
    const sums = new Map<string, LatencyHistogram>()
    for (const { node, latencies = [] } of nodes) {
      const isFirst = !this.#histograms.has(node)
      const known = this.#histograms.get(node) ?? new Map<string, LatencyHistogram>()
      this.#histograms.set(node, known)
      for (const row of latencies) {
        const before = known.get(row.definition) ?? emptyHistogram()
        known.set(row.definition, row)
        if (isFirst || row.count < before.count) continue
        const sum = sums.get(row.definition) ?? emptyHistogram()
        sums.set(row.definition, addHistogram(addHistogram(sum, row), before, -1))
      }
    }
    forgetAbsentNodes(this.#histograms, nodes)
    return sums
  }
}
