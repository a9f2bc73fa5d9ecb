// Turns a node's samples into history, forecasts and findings. It does no I/O.
import { Confirmation } from '../analyze/confirmation.ts'
import { actorFindings } from './actor-rules.ts'
import { ActorWindow } from './actor-window.ts'
import { History } from './history.ts'
import { matchesRule, metricFinding } from './metric-rules.ts'
import { checkSubject, nodeFindings } from './node-rules.ts'
import { UsualRange } from './usual-range.ts'
import type { Forecaster } from '../analyze/forecaster.ts'
import type { Config } from '../config.ts'
import type { Finding, NodeHealth, PoolReading } from '../finding.ts'
import type { Series } from './history.ts'
import type { MetricRule } from './metric-rules.ts'
import type { Sample } from './sample.ts'

/** Actors with symptoms that a node's monitor follows at once. */
const suspectActorsMax = 50
/** Samples for which a metric that is no longer reported keeps its last value. */
const metricGapSamples = 300

export class Observer {
  readonly history: History = new History()
  readonly #config: Config
  readonly #forecaster: Forecaster
  readonly #confirmation: Confirmation
  readonly #actors = new Map<string, ActorWindow>()
  readonly #ranges = new WeakMap<Series, UsualRange>()
  #poolBusyMs = new Map<string, number>()
  #findings: readonly Finding[] = []
  #sequence = 0

  constructor(config: Config, forecaster: Forecaster) {
    this.#config = config
    this.#forecaster = forecaster
    this.#confirmation = new Confirmation(config.confirmSamples)
  }

  /** The actors that the next sample must include. */
  get suspects(): string[] {
    return [...new Set(this.#findings.flatMap(({ actor }) => actor?.path ?? []))].slice(0, suspectActorsMax)
  }

  observe(sample: Sample, rules: readonly MetricRule[]): NodeHealth {
    const { node, atMs, gauges } = sample
    const { history } = this
    for (const [name, value] of Object.entries(gauges)) history.add(name, atMs, value)
    const readings = this.#recordMetrics(sample, rules)
    for (const { check, error, tookMs } of sample.checks) {
      if (error === undefined) readings[checkSubject(check, node)] = 1
      history.add(`check ${check.name} up`, atMs, Number(error === undefined))
      history.add(`check ${check.name} latencyMs`, atMs, tookMs)
    }
    const actors = this.#recordActors(sample)
    const active = actors.filter((one) => !one.latest.isPool && one.rate('succeeded') + one.latest.queued > 0)
    const forecasts = new Map<string, number>()
    for (const [path, { pending }] of sample.pools)
      forecasts.set(path, this.#forecast(`actor ${path} queued`, pending, atMs))
    const context = { config: this.#config, sample, history, active, forecasts }
    this.#findings = this.#confirmation.next([
      ...actors.flatMap((actor) => actorFindings(actor, context)),
      ...nodeFindings(context),
      ...rules.flatMap((rule) => this.#metricFindings(rule, sample)),
    ])
    const busy = active.filter(({ cpuShare }) => cpuShare > 0.1).toSorted((a, b) => b.cpuShare - a.cpuShare)
    const { load = 0 } = gauges
    return {
      node,
      atMs,
      isComplete: sample.silentThreads.length === 0,
      gauges,
      load,
      loadForecast: Math.min(1, this.#forecast('load', load, atMs)),
      busyRoots: [...new Set(busy.map(({ latest }) => latest.root))],
      taskFreeRoots: busy.filter(({ latest }) => latest.hasTasks === false).map(({ latest }) => latest.root),
      pools: this.#pools(sample, forecasts),
      traffic: sample.traffic,
      latencies: sample.latencies,
      operations: sample.operations,
      readings,
      findings: this.#findings,
    }
  }

  /** Learns a metric's range afresh, which accepts its current level. */
  relearn(name: string): void {
    const series = this.history.get(name)
    if (series !== undefined) this.#ranges.delete(series)
  }

  #recordMetrics({ node, atMs, metrics }: Sample, rules: readonly MetricRule[]): Record<string, number> {
    const readings: Record<string, number> = {}
    for (const [name, value] of metrics) {
      const series = this.history.add(`metric ${name}`, atMs, value)
      const matching = rules.filter((rule) => matchesRule(rule, name))
      if (matching.length === 0 || !Number.isFinite(value)) continue
      readings[`${name}@${node}`] = value
      if (!matching.some(({ anomaly }) => anomaly === true)) continue
      const range = this.#ranges.get(series) ?? new UsualRange()
      this.#ranges.set(series, range)
      range.add(value)
    }
    return readings
  }

  #recordActors({ actors, pools, atMs }: Sample): ActorWindow[] {
    const sequence = ++this.#sequence
    for (const [path, { latest }] of this.#actors)
      if (sequence - latest.sequence > 10) this.#actors.delete(path)
    return actors.map((actor) => {
      const { path, stateBytes } = actor
      const window = this.#actors.get(path) ?? new ActorWindow()
      const queued = actor.waiting + (pools.get(path)?.pending ?? 0)
      this.#actors.set(path, window)
      window.add({ ...actor, sequence, atMs, queued })
      const values = { stateBytes, queued, cpu: window.cpuShare, errorRate: window.rate('failed') }
      for (const [metric, value] of Object.entries(values)) {
        const name = `actor ${path} ${metric}`
        const isNotable =
          value > (metric === 'stateBytes' ? 65_536 : 0.02) || (actor.isPool && metric === 'queued')
        if (isNotable || this.history.get(name) !== undefined) this.history.add(name, atMs, value)
      }
      return window
    })
  }

  #forecast(series: string, value: number, atMs: number): number {
    return Math.max(0, this.#forecaster.observe(series, value, atMs).at(-1) ?? 0)
  }

  #metricFindings(rule: MetricRule, { node, atMs }: Sample): Finding[] {
    const findings: Finding[] = []
    for (const key of this.history.names.filter((one) => one.startsWith('metric '))) {
      const name = key.slice('metric '.length)
      const series = this.history.get(key)
      if (series === undefined || !matchesRule(rule, name)) continue
      if (atMs - (series.data.times.at(-1) ?? 0) > metricGapSamples * this.#config.intervalMs) continue
      const latest = series.data.values.at(-1) ?? 0
      const finding = metricFinding(rule, node, name, latest, this.#ranges.get(series)?.breach)
      if (finding !== undefined) findings.push(finding)
    }
    return findings
  }

  #pools({ pools, atMs }: Sample, forecasts: ReadonlyMap<string, number>): PoolReading[] {
    const previous = this.#poolBusyMs
    this.#poolBusyMs = new Map()
    return [...pools].map(([path, { size, sizeMax, pending }]) => {
      const recent = this.history.get(`actor ${path} queued`)?.last(10).values ?? []
      const mean = recent.reduce((sum, value) => sum + value, 0) / recent.length
      const isBusy = mean > size / 3 || (forecasts.get(path) ?? 0) > size
      // A resize starts the idle time again.
      const key = `${path} ${size}`
      const busyMs = isBusy ? atMs : (previous.get(key) ?? atMs)
      this.#poolBusyMs.set(key, busyMs)
      return { path, size, sizeMax, pending, isIdle: atMs - busyMs > this.#config.idleMs }
    })
  }
}
