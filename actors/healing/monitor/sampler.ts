// Reads a node's counters, actors, links, checks and application metrics.
import { addHistogram, emptyHistogram } from 'troupe'
import { errorText } from '../../shared/values.ts'
import { runCheck } from './checks.ts'
import { matchesRule } from './metric-rules.ts'
import { LagGauge, diskShare } from './system-gauges.ts'
import type { AppClock, DefinitionLatency, NodeStatistics, OperationStatistics, PoolStatus } from 'troupe'
import type { Service } from '../service.ts'
import type { CheckResult } from './checks.ts'
import type { Sample } from './sample.ts'

/** Series of application metrics that a node's monitor samples. Those with a rule come first. */
const monitoredMetricsMax = 200
/** Peers whose link latency a node's monitor measures. */
const monitoredLinksMax = 3
/** How long a healing sensor may take. */
const sensorMsMax = 5_000
/** Metrics can be expensive to collect, so without rules they are read at every tenth sample. */
const samplesPerUnusedMetrics = 10
/** Other apps may still be starting during the first reads. */
const readsBeforeRuleWarning = 30
/** These slow down and fail with the node that they inspect. */
const isOwnCommand = /^(healing|inspector|proposal) /
const withoutActor: ReadonlySet<string> = new Set(['(route)', '(rule)', '(view)'])
/** No caller waits for these, so their time is not a service's latency. */
const isBackground = /^\((step|wait)/

export class Sampler implements Disposable {
  readonly #service: Service
  readonly #lag = new LagGauge()
  readonly #clock: AppClock
  readonly #inFlight = new Set<string>()
  readonly #checks = new Map<string, CheckResult>()
  readonly #checkDueMs = new Map<string, number>()
  readonly #startedMs: number
  readonly #links = new Map<string, number>()
  #metrics = new Map<string, number>()
  #counters = new Map<string, { value: number; atMs: number }>()
  #previous: NodeStatistics | undefined
  #disk = Number.NaN
  #count = 0
  #metricReads = 0

  constructor(service: Service) {
    this.#service = service
    this.#clock = service.app.clock
    this.#startedMs = this.#clock.now()
  }

  /** A sample takes time in proportion to the number of actors, so large nodes are sampled less often. */
  get intervalMs(): number {
    return Math.max(this.#service.config.intervalMs, (this.#previous?.actors ?? 0) / 5)
  }

  async read(include: readonly string[]): Promise<Sample> {
    const { node, excluded } = this.#service
    this.#startSlowReads()
    const [statistics, { actors, traffic, exhausted, silentThreads }, { operations = [] }] =
      await Promise.all([
        node.admin.statistics(),
        node.admin.hotspots({ include, exclude: excluded }),
        node.admin.latencies(),
      ])
    const pools = await this.#pools(actors.filter(({ isPool, status }) => isPool && status === 'running'))
    const monitored = new Set(traffic.map(({ definition }) => definition))
    // A definition whose actors never start has handled nothing.
    for (const { subject, name, faults } of operations)
      if (
        name === '(command)'
          ? !isOwnCommand.test(subject)
          : withoutActor.has(name) || faults.some((fault) => fault.count > fault.excluded)
      )
        monitored.add(subject)
    // The monitor's own request to a pool has a short timeout, and is no caller's.
    const rows = operations.filter(({ subject, name }) => monitored.has(subject) && name !== 'poolStatus')
    const metrics = this.#metrics
    this.#metrics = new Map()
    return {
      node: node.name,
      atMs: statistics.atMs,
      gauges: this.#gauges(statistics),
      metrics,
      actors,
      traffic,
      operations: Array.from(rows, ({ latency, ...row }) => ({
        ...row,
        meanMs: latency.sumMs / Math.max(1, latency.count),
      })),
      latencies: latenciesOf(rows.filter(({ name }) => !isBackground.test(name))),
      exhausted,
      pools,
      slowness: statistics.slowness,
      blockingSteps: statistics.blockingSteps,
      checks: [...this.#checks.values()],
      workers: statistics.threads
        .map(({ slot }) => slot)
        .filter((slot) => slot > 0 && slot !== this.#service.worker.thread),
      silentThreads,
    }
  }

  [Symbol.dispose](): void {
    this.#lag[Symbol.dispose]()
  }

  #gauges(now: NodeStatistics): Record<string, number> {
    const before = this.#previous ?? now
    this.#previous = now
    const rate = (key: 'cpuMs' | 'handled' | 'restarts' | 'deadLetters'): number =>
      (1_000 * Math.max(0, now[key] - before[key])) / (now.atMs - before.atMs)
    const isComparable = now.silentThreads.length + before.silentThreads.length === 0
    const gauges: Record<string, number> = {
      queued: now.waiting,
      stuckItems: now.stuckItems ?? 0,
      unindexed: now.unindexed ?? 0,
      unreadable: now.unreadable ?? 0,
      ...(now.copies && {
        unavailableShards: now.copies.unavailable,
        unprotectedShards: now.copies.unprotected,
      }),
      messageRate: isComparable ? rate('handled') : Number.NaN,
      errorRate: isComparable ? rate('restarts') + rate('deadLetters') : Number.NaN,
    }
    if (now.syncMs !== undefined) gauges['syncMs'] = now.syncMs
    for (const [peer, ms] of this.#links) gauges[`linkMs ${peer}`] = ms
    if (this.#clock.isSimulated) return gauges
    for (const { slot, heapBytes } of now.threads) gauges[`heapBytes ${slot}`] = heapBytes
    return {
      cpu: rate('cpuMs') / 1_000,
      load: loadOf(before, now, this.#service.worker.thread),
      memory: now.memoryShare,
      rssBytes: now.rssBytes,
      disk: this.#disk,
      lagMs: this.#lag.takeMs(),
      ...gauges,
    }
  }

  async #pools(actors: readonly { path: string }[]): Promise<Map<string, PoolStatus>> {
    const pools = new Map<string, PoolStatus>()
    const requests = actors.map(async ({ path }) => {
      const status = await this.#service.app.ref(path).ask('poolStatus', undefined, { timeoutMs: 1_000 })
      if (Array.isArray((status as PoolStatus).workers)) pools.set(path, status as PoolStatus)
    })
    // A pool that does not respond is judged like any other actor.
    await Promise.allSettled(requests)
    return pools
  }

  /** These results go into a later sample, so that one slow source does not delay the others. */
  #startSlowReads(): void {
    const { app, node, config, sensors } = this.#service
    this.#start('disk usage', async () => {
      this.#disk = await diskShare(app.dataDir)
    })
    if (config.rules.length > 0 || this.#count++ % samplesPerUnusedMetrics === 0)
      this.#start('metrics', () => this.#readMetrics())
    for (const sensor of sensors.values()) {
      this.#start(`sensor ${sensor.name}`, async () => {
        const name = `sensor ${sensor.name}`
        const read = async (signal: AbortSignal): Promise<number> => await sensor.read(signal)
        const error = await app.clock
          .withTimeout(sensorMsMax, read, app.signal)
          .then((value) => void this.#metrics.set(sensor.name, value), errorText)
        // A sensor that cannot be read would otherwise look healthy.
        const failures = error === undefined ? 0 : (this.#checks.get(name)?.failures ?? 0) + 1
        const check = { name, url: undefined, actor: sensor.actor, restart: [], actions: [] }
        this.#checks.set(name, { check, error, failures, tookMs: Number.NaN })
      })
    }
    for (const check of config.checks.filter((one) => (one.node ?? node.name) === node.name)) {
      if (this.#clock.now() < (this.#checkDueMs.get(check.name) ?? 0)) continue
      this.#start(`check ${check.name}`, async () => {
        this.#checkDueMs.set(check.name, this.#clock.now() + check.intervalMs)
        const last = this.#checks.get(check.name)
        const result = await runCheck(check, last, app)
        const isStarting = last === undefined && this.#clock.now() - this.#startedMs < check.graceMs
        if (result.error === undefined || !isStarting) this.#checks.set(check.name, result)
      })
    }
    this.#pingPeers()
  }

  #pingPeers(): void {
    const { node, trustedNodes } = this.#service
    const own = trustedNodes.indexOf(node.name)
    const ring = own === -1 ? [] : [...trustedNodes.slice(own + 1), ...trustedNodes.slice(0, own)]
    const peers = ring.slice(0, monitoredLinksMax)
    for (const peer of this.#links.keys()) if (!peers.includes(peer)) this.#links.delete(peer)
    for (const peer of peers) {
      this.#start(`link ${peer}`, async () => {
        const startMs = this.#clock.now()
        // A refusal is a round trip too, and a timeout shows as a long one.
        await Promise.allSettled([this.#service.peers.call(peer, 'ping')])
        this.#links.set(peer, this.#clock.now() - startMs)
      })
    }
  }

  async #readMetrics(): Promise<void> {
    const { node, config } = this.#service
    const all = (await node.apps.metrics())
      .filter(({ name }) => !name.startsWith('healing_'))
      .flatMap(({ name, type, values }) =>
        values.map(({ labels = {}, value }) => ({ name: seriesName(name, labels), type, value })),
      )
    const ruled = all.filter(({ name }) => config.rules.some((rule) => matchesRule(rule, name)))
    if (++this.#metricReads === readsBeforeRuleWarning)
      for (const rule of config.rules.filter((one) => !ruled.some(({ name }) => matchesRule(one, name))))
        this.#service.warn(
          `The rule for "${rule.metric}" has no data`,
          `no app on ${node.name} reports that metric`,
        )
    const previous = this.#counters
    const atMs = this.#clock.now()
    this.#counters = new Map()
    for (const { name, type, value } of new Set([...ruled, ...all]).values().take(monitoredMetricsMax)) {
      const last = previous.get(name)
      if (type === 'gauge') this.#metrics.set(name, value)
      else this.#counters.set(name, { value, atMs })
      if (last !== undefined && value >= last.value)
        this.#metrics.set(name, (1_000 * (value - last.value)) / (atMs - last.atMs))
    }
  }

  #start(source: string, read: () => Promise<void>): void {
    if (this.#inFlight.has(source)) return
    this.#inFlight.add(source)
    void read()
      .catch((error: unknown) => this.#service.warn(`Cannot read the ${source}`, errorText(error)))
      .finally(() => this.#inFlight.delete(source))
  }
}

function latenciesOf(rows: readonly OperationStatistics[]): DefinitionLatency[] {
  return Array.from(
    Map.groupBy(rows, ({ subject }) => subject),
    ([definition, same]) => ({
      ...same.reduce((sum, { latency }) => addHistogram(sum, latency), emptyHistogram()),
      definition,
    }),
  )
}

function seriesName(name: string, labels: Readonly<Record<string, string>>): string {
  const pairs = Object.entries(labels).map(([key, value]) => `${key}=${value}`)
  return pairs.length === 0 ? name : `${name}{${pairs.join(',')}}`
}

/** A thread that does not respond counts as fully used. The loop's own thread is no capacity for the apps. */
function loadOf(before: NodeStatistics, now: NodeStatistics, loopThread: number | undefined): number {
  const workers: number[] = now.silentThreads.map(() => 1)
  let main = 0
  for (const thread of now.threads) {
    const earlier = before.threads.find(({ id }) => id === thread.id) ?? thread
    const activeMs = thread.activeMs - earlier.activeMs
    const share = Math.min(1, activeMs / Math.max(1, activeMs + thread.idleMs - earlier.idleMs))
    if (thread.slot === 0) main = share
    else if (thread.slot !== loopThread) workers.push(share)
  }
  return Math.max(main, workers.reduce((sum, share) => sum + share, 0) / Math.max(1, workers.length))
}
