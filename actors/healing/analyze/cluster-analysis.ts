// Turns the monitors' reports into findings and root causes, and learns what is normal. It runs in the loop's worker.
import { clusterFindings, demandOf } from './cluster-rules.ts'
import { Confirmation } from './confirmation.ts'
import { OperationFeed } from './operation-feed.ts'
import { diagnose } from './root-cause.ts'
import { ServiceErrors } from './service-errors.ts'
import { ServiceLevels } from './service-levels.ts'
import type { Config } from '../config.ts'
import type { Analysis, Finding } from '../finding.ts'
import type { Records } from '../knowledge/records.ts'
import type { History } from '../monitor/history.ts'
import type { MonitorReport } from '../monitor/monitor.ts'
import type { ClusterReading } from './cluster-rules.ts'

/** What is normal, by name, as the store keeps it. */
export interface Learned {
  readonly baselines: ReadonlyMap<string, Records['baseline']>
  readonly failures: ReadonlyMap<string, Records['failures']>
}

export interface Round {
  readonly atMs: number
  readonly nodes: readonly MonitorReport[]
  /** The trusted nodes that are up, the least loaded first. */
  readonly targets: readonly string[]
  readonly dismissed: readonly Finding[]
  readonly cluster: Omit<ClusterReading, 'nodes' | 'expectedLoad' | 'idleForMs'>
}

export interface RoundResult extends Pick<
  Analysis,
  'traffic' | 'successRates' | 'levels' | 'findings' | 'diagnoses'
> {
  readonly unsaved: Learned
}

export class ClusterAnalysis {
  readonly #config: Config
  readonly #confirmation: Confirmation
  readonly #feed: OperationFeed
  readonly #errors: ServiceErrors
  readonly #levels: ServiceLevels
  #busy = { atMs: Infinity, nodes: 0 }

  /** @param open the causes of the open incidents */
  constructor(config: Config, learned: Learned, open: readonly Finding[], history: History) {
    this.#config = config
    this.#confirmation = new Confirmation(config.confirmSamples)
    this.#feed = new OperationFeed(config.expectedFaults)
    this.#errors = new ServiceErrors(new Map(learned.failures), open)
    this.#levels = new ServiceLevels(learned.baselines, history)
  }

  add({ atMs, nodes, targets, dismissed, cluster }: Round): RoundResult {
    const [config, errors, levels] = [this.#config, this.#errors, this.#levels]
    const open = targets.flatMap((name) => nodes.filter(({ node }) => node === name))
    const expectedLoad = levels.addLoad(open, atMs)
    if (open.length !== this.#busy.nodes || demandOf(open, expectedLoad) * 100 > config.loadPercent / 3)
      this.#busy = { atMs, nodes: open.length }
    const reading = { ...cluster, nodes: open, expectedLoad, idleForMs: atMs - this.#busy.atMs }
    for (const cause of dismissed) {
      levels.accept(cause)
      errors.accept(cause)
    }
    const failing = errors.add(this.#feed.add(nodes, atMs))
    const { traffic, successRates } = this.#feed
    const unusual = levels.add({ atMs, leader: cluster.leader, nodes, traffic })
    const findings = [
      ...nodes.flatMap((node) => node.findings).map((finding) => withSuccessRate(finding, successRates)),
      ...this.#confirmation.next([...clusterFindings(reading, config), ...failing, ...unusual]),
    ]
    const unsaved = { baselines: new Map(levels.takeUnsaved()), failures: new Map(errors.takeUnsaved()) }
    return { traffic, successRates, levels: levels.latest, findings, diagnoses: diagnose(findings), unsaved }
  }
}

/** A queue also shrinks when its jobs fail or expire, so only successes count as throughput. */
function withSuccessRate(finding: Finding, rates: ReadonlyMap<string, number>): Finding {
  return finding.measuredBy === undefined
    ? finding
    : { ...finding, throughput: rates.get(finding.measuredBy) ?? 0 }
}
