// The loop stage that collects the monitors' reports, has the worker analyze them, and averages the forecast models.
import { errorText } from '../../shared/values.ts'
import { GuardLeases } from '../execute/guard-leases.ts'
import { monitor } from '../monitor/monitor.ts'
import { stagePath } from '../service.ts'
import { defineStage } from '../stage.ts'
import { averageWeights } from './forecaster.ts'
import { loadWeights, saveWeights } from './stored-weights.ts'
import type { Finding } from '../finding.ts'
import type { MonitorReport } from '../monitor/monitor.ts'
import type { Service } from '../service.ts'
import type { Stage } from '../stage.ts'
import type { Learned } from './cluster-analysis.ts'
import type { Weights } from './forecaster.ts'

const roundsPerAverage = 60
const roundsPerSave = 5 * roundsPerAverage

class Analyzer implements Stage {
  readonly #service: Service
  /** The untrusted members, also lost ones. Loaded together with the worker when this node becomes the leader. */
  #untrusted: Set<string> | undefined
  readonly #guards: GuardLeases
  #managed: string[] | undefined
  #hasWeights = false
  #isListing = false
  #round = 0

  constructor(service: Service) {
    this.#service = service
    this.#guards = new GuardLeases(service)
  }

  async run(atMs: number): Promise<void> {
    const service = this.#service
    if (!this.#hasWeights && service.app.cluster.isTrusted) {
      service.forecaster.import(await loadWeights(service.store))
      this.#hasWeights = true
    }
    if (!service.isLeader) {
      service.latest = undefined
      this.#untrusted = undefined
      if (service.leader !== service.node.name) service.worker.stop()
      return
    }
    await service.worker.start()
    const { members, trustedNodes } = service
    const reports = await fulfilled(members.map((name) => this.#report(name)))
    const nodes = reports.filter((report) => report !== undefined)
    const targets = nodes
      .filter(({ node }) => trustedNodes.includes(node) && service.statusOf(node) === 'up')
      .toSorted((a, b) => a.load - b.load)
      .map(({ node }) => node)
    const view = await service.store.view()
    void this.#guards.renew(view, atMs)
    const untrusted = (this.#untrusted ??= await this.#load(view.open.map(({ cause }) => cause)))
    if (!nodes.some(({ hasProvider }) => hasProvider)) this.#managed = undefined
    else if (this.#round % 5 === 0) void this.#listManaged()

    const cluster = {
      leader: service.node.name,
      memberCount: trustedNodes.length,
      lost: service.app.cluster.lost(),
      untrusted: new Set(untrusted),
      isProviderFull: nodes.some(({ isProviderFull }) => isProviderFull === true),
      managed: this.#managed,
      poolSizes: view.poolSizes,
    }
    const dismissed = view.open.filter(({ status }) => status === 'dismissed').map(({ cause }) => cause)
    const result = await service.worker.ref.ask('analyze', { atMs, nodes, targets, dismissed, cluster })
    if (result === undefined) {
      this.#untrusted = undefined
      return
    }
    const { unsaved, ...found } = result
    this.#save(unsaved, untrusted).catch((error: unknown) =>
      service.warn('Cannot store a baseline', errorText(error)),
    )
    const previous = new Map(service.latest?.nodes.map((node) => [node.node, node.atMs]))
    service.latest = {
      atMs,
      nodes,
      stale: members.filter(
        (name) => !nodes.some((node) => node.node === name && node.atMs !== previous.get(name)),
      ),
      targets,
      managed: this.#managed,
      ...found,
    }
    if (++this.#round % roundsPerAverage === 0) await this.#averageModels()
  }

  /** Gives the worker what was learned. @returns the stored names of the untrusted members */
  async #load(open: readonly Finding[]): Promise<Set<string>> {
    const { store, worker } = this.#service
    const learned = { failures: await store.records('failures'), baselines: await store.records('baseline') }
    await worker.ref.ask('load', { learned, open })
    return new Set((await store.records('untrusted')).keys())
  }

  async #save({ baselines, failures }: Learned, untrusted: Set<string>): Promise<void> {
    const { store, app } = this.#service
    const writes = [
      ...Array.from(baselines, ([name, baseline]) => store.put('baseline', name, baseline)),
      ...Array.from(failures, ([name, usual]) => store.put('failures', name, usual)),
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
    return report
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
