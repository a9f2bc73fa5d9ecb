// What a node hands to the code that opens its cluster, on either store.
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { Random } from '../../runtime/contracts/random.ts'
import type { JournalMaintenance } from '../journal/maintenance/maintenance.ts'
import type { Cluster } from './cluster.ts'
import type { ClusterDeps } from './cluster-deps.ts'

/** The dependencies that come from the node itself. */
export type ClusterNodeDeps = Pick<
  ClusterDeps,
  'name' | 'runtime' | 'coordinator' | 'definitions' | 'entityManager' | 'journalProblem' | 'syncTimes'
> & {
  readonly clock: Clock
  readonly random: Random
  readonly journalUpkeep?: JournalMaintenance | undefined
  /** Joins a PostgreSQL cluster as a node without database credentials. */
  openUntrusted(deps: ClusterDeps): Promise<Cluster>
}
