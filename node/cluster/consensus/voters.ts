// On the leader, keeps the voter set on live nodes, one configuration change at a time.
import {
  nextVoterChange,
  nextVoterChangeAboveFloor,
} from '../../../runtime/cluster/placement/next-voter-change.ts'
import { sickMemberOf } from '../../../runtime/cluster/state/sick-member.ts'
import { voterIdOf } from './voter-id.ts'
import { hasFloor } from '../../../runtime/cluster/state/replicas/redundancy.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { Council } from '../../../runtime/cluster/council/council.ts'
import type { VoterMember } from '../../../runtime/cluster/placement/next-voter-change.ts'

/** How long an absent node remains a voter. Most return with their log intact. */
export const voteKeptMs = 600_000
/** Poll interval. */
export const votersEveryMs = 500

export interface VoterManagerDeps {
  readonly clock: Clock
  facts(): ClusterFacts
  council(): Council
}

type VoterSetChange = { readonly add: number } | { readonly remove: number }

export class VoterManager {
  readonly #deps: VoterManagerDeps
  /** When each voter was first seen absent. */
  readonly #absentSinceMs = new Map<number, number>()
  #isChanging = false

  constructor(deps: VoterManagerDeps) {
    this.#deps = deps
  }

  /** Adds or removes a voter if needed. Does nothing on followers. */
  reconcile(): void {
    const council = this.#deps.council()
    if (council.role !== 'leader' || council.storeLease !== undefined) {
      this.#absentSinceMs.clear()
      return
    }
    // An outdated state may lack the floor.
    if (this.#isChanging || council.applied < council.committed) return
    const change = this.#next(council)
    if (change === undefined) return
    this.#isChanging = true
    council.changeVoters(change).then(
      () => {
        this.#isChanging = false
        // Continue immediately, so as not to stay at an even number of voters.
        this.reconcile()
      },
      () => {
        // The next poll starts from whichever configuration resulted.
        this.#isChanging = false
      },
    )
  }

  /** Uses voter ids, not member numbers. */
  #next(council: Council): VoterSetChange | undefined {
    const facts = this.#deps.facts()
    const members: VoterMember[] = [...facts.members()].map(({ number, peer, kind, status, labels }) => ({
      number: voterIdOf(peer),
      kind,
      // A sick node keeps its vote. Without it, a cluster of three would depend on a single voter.
      status: status === 'draining' && number === sickMemberOf(facts) ? 'up' : status,
      labels,
    }))
    const present = new Set(members.map(({ number }) => number))
    const nowMs = this.#deps.clock.now()
    for (const voterId of this.#absentSinceMs.keys())
      if (present.has(voterId)) this.#absentSinceMs.delete(voterId)
    for (const seat of council.voters) {
      if (present.has(seat)) continue
      const sinceMs = this.#absentSinceMs.get(seat) ?? nowMs
      this.#absentSinceMs.set(seat, sinceMs)
      const isAwaited = nowMs - sinceMs < voteKeptMs && !this.#isGone(seat)
      if (isAwaited) members.push({ number: seat, kind: 'trusted', status: 'up', isAbsent: true })
    }
    if (hasFloor(facts)) return nextVoterChangeAboveFloor(members, council.voters, council.leader)
    return preserveQuorum(nextVoterChange(members, council.voters, council.leader), council.voters, present)
  }

  /** Do not wait for a node that left gracefully, was drained, or was replaced by one with different keys. */
  #isGone(voterId: number): boolean {
    const facts = this.#deps.facts()
    for (const { peer } of facts.keptDrains()) if (voterIdOf(peer) === voterId) return true
    const last = facts.ended().findLast(({ peer }) => voterIdOf(peer) === voterId)
    return last !== undefined && (last.end === 'left' || facts.memberByName(last.name) !== undefined)
  }
}

/** If removing a live voter would lose the quorum, removes an absent voter instead, even within its grace period. */
function preserveQuorum(
  change: VoterSetChange | undefined,
  voters: readonly number[],
  present: ReadonlySet<number>,
): VoterSetChange | undefined {
  if (change === undefined || 'add' in change || !present.has(change.remove)) return change
  const left = voters.filter((voterId) => voterId !== change.remove)
  if (left.filter((voterId) => present.has(voterId)).length * 2 > left.length) return change
  const absent = voters.find((voterId) => !present.has(voterId))
  return absent === undefined ? change : { remove: absent }
}
