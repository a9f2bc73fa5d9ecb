// Tells whether the copies that a node's start calls for are complete, so that the next node of a rollout may stop.
import { isOpen } from '../../../../runtime/cluster/state/member.ts'
import { inSyncMembers } from '../../../../runtime/cluster/state/replicas/replica-set.ts'
import { unitAt, wantedCopiesOf } from '../ownership.ts'
import type { ClusterFacts } from '../../../../runtime/cluster/state/cluster-facts.ts'

/** Counts shards and roots. */
export interface CopyProgress {
  readonly done: number
  readonly all: number
  /** At the rate since the first call. Absent until that rate is known. */
  readonly remainingMs?: number
}

interface Membership {
  readonly facts: ClusterFacts
  readonly member: number
}

/** The first copies are those of small roots, whose rate says nothing about the shards. */
const estimatedFromShare = 0.05

const completed = new WeakSet<Membership>()
const firstSeen = new WeakMap<Membership, { readonly pending: number; readonly atMs: number }>()

/** Undefined from the first call that finds them complete, so that a later failover makes no node unready. */
export function pendingCopiesOf(cluster: Membership): CopyProgress | undefined {
  if (completed.has(cluster)) return undefined
  const { facts, member } = cluster
  const open = [...facts.members()].filter(isOpen).map(({ number }) => number)
  // The oldest member does not wait, so that a cluster which starts as a whole serves meanwhile.
  const progress =
    open.includes(member) && open.some((one) => one < member) ? progressOf(cluster, open) : undefined
  if (progress !== undefined && progress.done < progress.all) return progress
  if (open.includes(member)) completed.add(cluster)
  return undefined
}

/** Adds the time that remains. */
export function withEstimate(cluster: Membership, progress: CopyProgress, nowMs: number): CopyProgress {
  const pending = progress.all - progress.done
  const first = firstSeen.get(cluster)
  // More copies are needed once the other nodes have chosen their mirrors.
  if (first === undefined || pending > first.pending) firstSeen.set(cluster, { pending, atMs: nowMs })
  if (first === undefined || pending > first.pending * (1 - estimatedFromShare)) return progress
  return {
    ...progress,
    remainingMs: Math.round(((nowMs - first.atMs) * pending) / (first.pending - pending)),
  }
}

function progressOf({ facts, member }: Membership, open: readonly number[]): CopyProgress {
  const hasJournal = facts.replicaMember(facts.member(member)?.name ?? '') !== undefined
  const progress = { done: 0, all: 0 }
  for (const [key, set] of facts.replicaSets()) {
    const unit = unitAt(facts, key)
    const holders = new Set(inSyncMembers(facts, set).map(({ number }) => number))
    // Only an owner that has the records can copy them.
    if (unit?.isMirrored !== true || !holders.has(unit.member)) continue
    const mirrors = wantedCopiesOf(facts, unit).filter((one) => open.includes(one))
    const wanted = unit.target === member && hasJournal ? [...mirrors, member] : mirrors
    progress.all++
    if (wanted.every((one) => holders.has(one))) progress.done++
  }
  return progress
}
