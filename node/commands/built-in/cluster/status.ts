// cluster: reports the council, lease and replicated state as seen by this node.
import { newestFormatLevel } from '../../../../runtime/contracts/format-level.ts'
import { requireCluster } from '../../framework/require-cluster.ts'
import { rejectionCounts } from '../../../cluster/rejection-counts.ts'
import { voterIdOf } from '../../../cluster/consensus/voter-id.ts'
import { defineCommand } from '../../framework/define.ts'
import { mirrorsOf } from '../../admin/statistics/mirror-lines.ts'
import type { Cluster } from '../../../cluster/cluster.ts'
import type { CouncilRole } from '../../../../runtime/cluster/council/council.ts'
import type { MemberStatus } from '../../../../runtime/cluster/state/member.ts'
import type { Command } from '../../framework/define.ts'
import type { MirrorLine } from '../../admin/statistics/mirror-lines.ts'

export type ClusterInput = Readonly<Record<string, never>>

export interface ClusterStatus {
  readonly cluster: string
  /** The local node and its member number (0 before it joins). */
  readonly node: string
  readonly member: number
  readonly view: number
  readonly formatLevel: number
  /** False while the nodes can return to the previous release. */
  readonly isFinalized: boolean
  /** The leader's name; null while this node knows of none. */
  readonly leader: string | null
  readonly role: CouncilRole
  readonly term: number
  /** Voter names, also of those that are down. */
  readonly voters: readonly string[]
  readonly committed: number
  readonly applied: number
  /** Whether the node holds a valid lease, and the minimum time left on it. */
  readonly mayAct: boolean
  readonly leaseLeftMs: number
  /** The lease has expired. False while a new node waits for its first lease. */
  readonly isFrozen: boolean
  readonly members: Readonly<Record<MemberStatus, number>>
  readonly homes: number
  /** Roots with no node, and roots that were reassigned but have not started yet. */
  readonly homeless: number
  readonly unsettled: number
  /** Shard counts by member name; unassigned shards are under the empty name. */
  readonly shards: Readonly<Record<string, number>>
  /** The local node's mirrors. */
  readonly mirrors: readonly MirrorLine[]
  /** Counts of rejected connections, calls and messages, and of lost messages, by reason. */
  readonly refused: Readonly<Record<string, number>>
}

/** Maximum roots scanned for `unsettled`. */
const homesLookedMax = 100_000

export const cluster: Command<ClusterInput, ClusterStatus> = defineCommand({
  name: 'cluster',
  summary: 'Show the cluster status as seen by this node: council, lease, homes and shards.',
  details:
    'A node whose lease has expired is frozen, so that no actor runs twice. See also "cluster simulate-partition".',
  risk: 'low',
  role: 'view',
  parameters: {},
  examples: ['cluster', 'cluster --json'],
  view: async () => (await import('./status.view.ts')).cluster,
  run(_input, { node }) {
    const own = requireCluster(node, 'cluster')
    const { facts, member } = own
    const { leader, role, term, voters, committed, applied } = own.councilClient.council
    return {
      cluster: own.id,
      node: node.name,
      member,
      view: facts.view,
      formatLevel: facts.formatLevel,
      isFinalized: facts.formatLevel >= newestFormatLevel,
      leader: leader === undefined ? null : voterName(own, leader),
      role,
      term,
      voters: voters.map((voterId) => voterName(own, voterId)),
      committed,
      applied,
      mayAct: own.mayAct,
      leaseLeftMs: leaseLeftMs(own, node.runtime.host.clock.now()),
      isFrozen: own.isFrozen,
      members: statuses(own),
      homes: facts.homeCount,
      homeless: facts.homeCountOf(0),
      unsettled: unsettled(own),
      shards: shards(own),
      mirrors: mirrorsOf(own, node.runtime.host.clock.now()),
      refused: rejectionCounts(own),
    }
  },
})

export function voterName({ facts }: Cluster, voterId: number): string {
  const member = [...facts.ended(), ...facts.members()].findLast(({ peer }) => voterIdOf(peer) === voterId)
  return member?.name ?? `voter ${voterId}`
}

function leaseLeftMs({ monitorDriver, mayAct }: Cluster, nowMs: number): number {
  const untilMs = monitorDriver?.failureMonitor.lease.untilMs
  return !mayAct || untilMs === undefined ? 0 : Math.max(0, Math.round(untilMs - nowMs))
}

function statuses({ facts }: Cluster): Record<MemberStatus, number> {
  const counts = { joining: 0, up: 0, draining: 0 }
  for (const { status } of facts.members()) counts[status]++
  return counts
}

function unsettled({ facts }: Cluster): number {
  let scanned = 0
  let count = 0
  for (const { isSettled, member } of facts.homes()) {
    if (!isSettled && member !== 0) count++
    if (++scanned >= homesLookedMax) break
  }
  return count
}

function shards({ facts }: Cluster): Record<string, number> {
  const counts: Record<string, number> = {}
  for (const { owner } of facts.shards()) {
    const name = facts.member(owner)?.name ?? ''
    counts[name] = (counts[name] ?? 0) + 1
  }
  return counts
}
