// Starts load reporting for a cluster node.
import { LoadReporter } from './load-report.ts'
import type { CouncilClient } from '../consensus/council-client.ts'
import type { ClusterDeps } from '../cluster-deps.ts'

const idleShare = 0.1

/** The subset of `Cluster` that load reporting needs. */
export interface LoadReportContext {
  readonly councilClient: CouncilClient
  /** This node's member number, or 0 if it is not a member. */
  readonly member: number
  onClosed(run: () => Promise<void>): void
}

/** Reports until the cluster closes. Does nothing without `usage`. */
export function startLoadReport(
  context: LoadReportContext,
  { clock, coordinator, usage }: Pick<ClusterDeps, 'clock' | 'coordinator' | 'usage'>,
  hosts: () => readonly string[],
): void {
  if (usage === undefined) return
  const { councilClient } = context
  const report = new LoadReporter({
    clock,
    usage,
    // An idle dedicated thread has no room for other actors, so it must not lower the average.
    threadShares: () =>
      coordinator.workerPool.serving
        .filter(({ kind, loadShare }) => kind !== 'dedicated' || loadShare > idleShare)
        .map(({ loadShare }) => loadShare),
    hosts,
    member: () => councilClient.facts.member(context.member),
    propose: (command) => councilClient.proposals.propose(command),
  })
  context.onClosed(async () => report.close())
}
