// The loop stage that collects the monitors' reports, finds root causes and averages the forecast models.
import { errorText } from '../../shared/error-text.ts'
import { GuardLeases } from '../execute/guard-leases.ts'
import { monitor } from '../monitor/monitor.ts'
import { stagePath } from '../service.ts'
import { defineStage } from '../stage.ts'
import { clusterFindings, demandOf } from './cluster-rules.ts'
import { Confirmation } from './confirmation.ts'
import { averageWeights } from './forecaster.ts'
import { diagnose } from './root-cause.ts'
import { ServiceLevels } from './service-levels.ts'
import { OperationFeed } from './operation-feed.ts'
import { ServiceErrors } from './service-errors.ts'
import { loadWeights, saveWeights } from './stored-weights.ts'
import type { Finding } from '../finding.ts'
import type { MonitorReport } from '../monitor/monitor.ts'
import type { Service } from '../service.ts'
import type { Stage } from '../stage.ts'
import type { ClusterReading } from './cluster-rules.ts'
import type { Weights } from './forecaster.ts'

const roundsPerAverage = 60
const roundsPerSave = 5 * roundsPerAverage

interface Knowledge {
  readonly feed: OperationFeed
  readonly errors: ServiceErrors
  readonly levels: ServiceLevels
  readonly untrusted: Set<string>
}

class Analyzer implements Stage {
  readonly #service: Service
  readonly #confirmation: Confirmation
  /** Loaded when this node becomes the leader. */
  #knowledge: Knowledge | undefined
  readonly #guards: GuardLeases
  #busy = { atMs: Infinity, nodes: 0 }
  #managed: string[] | undefined
  #hasWeights = false
  #isListing = false
  #round = 0

  constructor(service: Service) {
    this.#service = service
    this.#guards = new GuardLeases(service)
    this.#confirmation = new Confirmation(service.config.confirmSamples)
  }

  async run(atMs: number): Promise<void> {
    const service = this.#service
    if (!this.#hasWeights && service.app.cluster.isTrusted) {
      service.forecaster.import(await loadWeights(service.store))
      this.#hasWeights = true
    }
    if (!service.isLeader) {
      service.latest = undefined
      this.#busy.nodes = 0
      this.#knowledge = undefined
      return
    }
    const { members, trustedNodes, config } = service
    const reports = await fulfilled(members.map((name) => this.#report(name)))
    const nodes = reports.filter((report) => report !== undefined)
    const open = nodes
      .filter(({ node }) => trustedNodes.includes(node) && service.statusOf(node) === 'up')
      .toSorted((a, b) => a.load - b.load)
    const view = await service.store.view()
    void this.#guards.renew(view, atMs)
    const knowledge = (this.#knowledge ??= await this.#load(view.open.map(({ cause }) => cause)))
    const { feed, errors, levels, untrusted } = knowledge
    const expectedLoad = levels.addLoad(open, atMs)
    if (open.length !== this.#busy.nodes || demandOf(open, expectedLoad) * 100 > config.loadPercent / 3)
      this.#busy = { atMs, nodes: open.length }
    if (!nodes.some(({ hasProvider }) => hasProvider)) this.#managed = undefined
    else if (this.#round % 5 === 0) void this.#listManaged()

    const reading: ClusterReading = {
      leader: service.node.name,
      nodes: open,
      memberCount: trustedNodes.length,
      lost: service.app.cluster.lost(),
      untrusted,
      isProviderFull: nodes.some(({ isProviderFull }) => isProviderFull === true),
      managed: this.#managed,
      poolSizes: view.poolSizes,
      expectedLoad,
      idleForMs: atMs - this.#busy.atMs,
    }
    for (const { cause } of view.open.filter(({ status }) => status === 'dismissed')) {
      levels.accept(cause)
      errors.accept(cause)
    }
    const failing = errors.add(feed.add(nodes, atMs))
    const { traffic, successRates } = feed
    const unusual = levels.add({ atMs, leader: service.node.name, nodes, traffic })
    this.#save(knowledge).catch((error: unknown) => service.warn('Cannot store a baseline', errorText(error)))
    const findings = [
      ...nodes.flatMap((node) => node.findings).map((finding) => withSuccessRate(finding, successRates)),
      ...this.#confirmation.next([...clusterFindings(reading, config), ...failing, ...unusual]),
    ]
    const previous = new Map(service.latest?.nodes.map((node) => [node.node, node.atMs]))
    service.latest = {
      atMs,
      nodes,
      stale: members.filter(
        (name) => !nodes.some((node) => node.node === name && node.atMs !== previous.get(name)),
      ),
      targets: open.map(({ node }) => node),
      managed: this.#managed,
      traffic,
      successRates,
      levels: levels.latest,
      findings,
      diagnoses: diagnose(findings),
    }
    if (++this.#round % roundsPerAverage === 0) await this.#averageModels()
  }

  async #load(open: readonly Finding[]): Promise<Knowledge> {
    const { store, config, clusterHistory } = this.#service
    return {
      feed: new OperationFeed(config.expectedFaults),
      errors: new ServiceErrors(await store.records('failures'), open),
      levels: new ServiceLevels(await store.records('baseline'), clusterHistory),
      untrusted: new Set((await store.records('untrusted')).keys()),
    }
  }

  async #save({ levels, errors, untrusted }: Knowledge): Promise<void> {
    const { store, app } = this.#service
    const writes = [
      ...levels.takeUnsaved().map(([name, baseline]) => store.put('baseline', name, baseline)),
      ...errors.takeUnsaved().map(([name, usual]) => store.put('failures', name, usual)),
    ]
    const current = new Set(
      [
        ...app.cluster.members().filter(({ kind }) => kind !== 'initial' && kind !== 'trusted'),
        ...app.cluster.lost().filter(({ name }) => untrusted.has(name)),
      ].map(({ name }) => name),
    )
    for (const name of current.symmetricDifference(untrusted)) {
      if (!untrusted.delete(name)) untrusted.add(name)
      writes.push(store.put('untrusted', name, current.has(name) || undefined))
    }
    await Promise.all(writes)
  }

  async #report(name: string): Promise<MonitorReport | undefined> {
    const { app, node, trustedNodes } = this.#service
    const path = stagePath(name, 'monitor')
    if (app.cluster.homeOf(path)?.node !== name) return undefined
    const report = await node.lookup(monitor, path).ask('report', undefined, { timeoutMs: 2_000 })
    if (report === undefined) return undefined
    if (!trustedNodes.includes(name)) return untrustedReport(name, report)
    // During a rolling upgrade, a node of an earlier release reports neither.
    const { traffic = [], readings = {} } = report as Partial<MonitorReport>
    return { ...report, traffic, readings }
  }

  /** Runs in the background, because a provider may be busy with a node for minutes. */
  async #listManaged(): Promise<void> {
    if (this.#isListing) return
    this.#isListing = true
    try {
      this.#managed = (await (await this.#service.findProvider()).list()).map(({ name }) => name)
    } catch (error) {
      this.#service.warn("Cannot list the provider's nodes", errorText(error))
    } finally {
      this.#isListing = false
    }
  }

  /** A node that does not respond takes part in the next round. */
  async #averageModels(): Promise<void> {
    const { peers, store, trustedNodes } = this.#service
    const mean = averageWeights(
      await fulfilled(trustedNodes.map((name) => peers.call<Weights>(name, 'weights'))),
    )
    await fulfilled(trustedNodes.map((name) => peers.call(name, 'set-weights', mean)))
    if (this.#round % roundsPerSave === roundsPerAverage) await saveWeights(store, mean)
  }
}

export const analyzer = defineStage('analyzer', (service) => new Analyzer(service))

/** A queue also shrinks when its jobs fail or expire, so only successes count as throughput. */
function withSuccessRate(finding: Finding, rates: ReadonlyMap<string, number>): Finding {
  return finding.measuredBy === undefined
    ? finding
    : { ...finding, throughput: rates.get(finding.measuredBy) ?? 0 }
}

async function fulfilled<T>(requests: readonly Promise<T>[]): Promise<T[]> {
  const results = await Promise.allSettled(requests)
  return results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []))
}

/** An untrusted node can raise one alert about itself. Nothing that it reports selects an action. */
function untrustedReport(node: string, report: MonitorReport): MonitorReport {
  const summaries = report.findings
    .filter(({ isConfirmed }) => isConfirmed === true)
    .map(({ summary }) => summary)
  const summary = `The untrusted node ${node} reports: ${summaries.join('; ').slice(0, 500)}`
  const finding: Finding = {
    kind: 'untrusted-report',
    subject: node,
    node,
    severity: 'warning',
    summary,
    value: 1,
    isConfirmed: true,
  }
  return {
    node,
    atMs: finite(report.atMs),
    isComplete: true,
    gauges: Object.fromEntries(
      ['cpu', 'memory', 'disk', 'lagMs'].map((name) => [name, finite(report.gauges[name])]),
    ),
    load: finite(report.load),
    loadForecast: finite(report.loadForecast),
    busyRoots: [],
    pools: [],
    traffic: [],
    readings: {},
    findings: summaries.length > 0 ? [finding] : [],
    hasProvider: false,
  }
}

function finite(value: unknown): number {
  return Number.isFinite(value) ? (value as number) : 0
}
