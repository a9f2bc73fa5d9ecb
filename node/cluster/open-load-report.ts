// Starts load reporting for a cluster node.
import { LoadReport } from './load-report.ts'
import type { Agreement } from './agreement.ts'
import type { ClusterParts } from './cluster-parts.ts'

/** The subset of `Cluster` that load reporting needs. */
export interface ReportGround {
  readonly agreement: Agreement
  /** This node's member number, or 0 if it is not a member. */
  readonly member: number
  onClosed(run: () => Promise<void>): void
}

/** Reports until the cluster closes. Does nothing without `usage`. */
export function openLoadReport(
  ground: ReportGround,
  { clock, fleet, usage }: Pick<ClusterParts, 'clock' | 'fleet' | 'usage'>,
  hosts: () => readonly string[],
): void {
  if (usage === undefined) return
  const { agreement } = ground
  const report = new LoadReport({
    clock,
    usage,
    threadShares: () => fleet.crew.serving.map(({ loadShare }) => loadShare),
    hosts,
    member: () => agreement.facts.member(ground.member),
    propose: (command) => agreement.proposals.propose(command),
  })
  ground.onClosed(async () => report.close())
}
