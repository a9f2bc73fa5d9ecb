// Aggregates the rejection counters of all cluster components, by reason.
import type { Cluster } from './cluster.ts'

export interface RejectionSources {
  readonly peerRpc: Pick<Cluster['peerRpc'], 'refused'>
  readonly peerNetwork: Pick<Cluster['peerNetwork'], 'refused'>
  readonly groups: Pick<Cluster['groups'], 'refused'>
  readonly councilClient: { readonly council: { readonly counts: { readonly messagesBad: number } } }
  readonly monitorDriver: { readonly malformed: number } | undefined
  readonly mirrors: { readonly malformed: number } | undefined
}

/** The failure-monitor and group counters reset when the node rejoins. */
export function rejectionCounts(sources: RejectionSources): Record<string, number> {
  const { peerRpc, peerNetwork, groups, councilClient, monitorDriver, mirrors } = sources
  const messages = new Map([
    ['council-refused', councilClient.council.counts.messagesBad],
    ['sentinel-malformed', monitorDriver?.malformed ?? 0],
    ['groups-refused', groups.refused],
    ['copies-malformed', mirrors?.malformed ?? 0],
  ])
  const counts: Record<string, number> = {}
  for (const some of [peerRpc.refused, ...peerNetwork.refused, messages])
    for (const [reason, count] of some) if (count > 0) counts[reason] = (counts[reason] ?? 0) + count
  return counts
}
