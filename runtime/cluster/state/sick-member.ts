// The named lease of the one member that has drained itself because it is much slower than its peers.
// Taking the lease drains its holder, and releasing it ends the drain. Any other change of the holder's status ends the
// lease, so a node can never undo an operator's drain.
import { councilLevels } from './council-levels.ts'
import type { ClusterFacts } from './cluster-facts.ts'

export const sickLeaseName = 'troupe.sick-node'

export function isSickLease(name: string, formatLevel: number): boolean {
  return name === sickLeaseName && formatLevel >= councilLevels.sickNodeDrain
}

export function sickMemberOf(facts: Pick<ClusterFacts, 'lease'>): number | undefined {
  return facts.lease(sickLeaseName)?.member
}
