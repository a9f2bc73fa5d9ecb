// Finds lost and duplicated messages between nodes.
import type { ChaosCluster } from '../../../scenarios/chaos/members/chaos-cluster.ts'

/** An ask that timed out may be discarded, but must not be handled twice. */
export function lostBetween({ log, roots }: ChaosCluster, names: readonly string[]): string[] {
  const lines = log.filter(({ node }) => names.includes(node.split('.')[0] ?? ''))
  const handled = new Map<unknown, number>()
  for (const line of lines) if (line.type === 'handled') handled.set(line.id, (handled.get(line.id) ?? 0) + 1)
  const sent = lines.flatMap((line) => (line.type === 'sent' && roots.includes(line.to) ? [line.id] : []))
  const expired = new Set(
    lines.flatMap((line) => (line.type === 'answered' && line.how === 'expired' ? [line.id] : [])),
  )
  return sent
    .filter((id) => (handled.get(id) ?? Number(expired.has(id))) !== 1)
    .map((id) => `${id}: ${handled.get(id) ?? 0} times`)
}
