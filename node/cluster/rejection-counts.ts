// Aggregates the rejection counters of all cluster components, by reason.
import type { Cluster } from './cluster.ts'

export interface RejectionSources {
  readonly errands: Pick<Cluster['errands'], 'refused'>
  readonly company: Pick<Cluster['company'], 'refused'>
  readonly groups: Pick<Cluster['groups'], 'refused'>
  readonly agreement: { readonly council: { readonly counts: { readonly messagesBad: number } } }
  readonly vigil: { readonly malformed: number } | undefined
  readonly mirrors: { readonly malformed: number } | undefined
}

/** The failure-monitor and group counters reset when the node rejoins. */
export function rejectionCounts(sources: RejectionSources): Record<string, number> {
  const { errands, company, groups, agreement, vigil, mirrors } = sources
  const messages = new Map([
    ['council-refused', agreement.council.counts.messagesBad],
    ['sentinel-malformed', vigil?.malformed ?? 0],
    ['groups-refused', groups.refused],
    ['copies-malformed', mirrors?.malformed ?? 0],
  ])
  const counts: Record<string, number> = {}
  for (const some of [errands.refused, ...company.refused, messages])
    for (const [reason, count] of some) if (count > 0) counts[reason] = (counts[reason] ?? 0) + count
  return counts
}
