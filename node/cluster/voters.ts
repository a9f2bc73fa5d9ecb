// On the leader, keeps the voter set on live nodes, one configuration change at a time.
import { nextVoterChange } from '../../actors/cluster/placement/next-voter-change.ts'
import { seatOf } from './seat.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { ClusterFacts } from '../../actors/cluster/state/cluster-facts.ts'
import type { Council } from '../../actors/cluster/council/council.ts'
import type { VoterMember } from '../../actors/cluster/placement/next-voter-change.ts'

/** How long an absent node remains a voter. Most return with their log intact. */
export const voteKeptMs = 600_000
/** Poll interval. */
export const votersEveryMs = 500

export interface VotersParts {
  readonly clock: Clock
  facts(): ClusterFacts
  council(): Council
}

type SeatChange = { readonly add: number } | { readonly remove: number }

export class Voters {
  readonly #parts: VotersParts
  /** When each voter was first seen absent. */
  readonly #emptyMs = new Map<number, number>()
  #isChanging = false

  constructor(parts: VotersParts) {
    this.#parts = parts
  }

  /** Adds or removes a voter if needed. Does nothing on followers. */
  look(): void {
    const council = this.#parts.council()
    if (council.role !== 'leader') {
      this.#emptyMs.clear()
      return
    }
    if (this.#isChanging) return
    const change = this.#next(council)
    if (change === undefined) return
    this.#isChanging = true
    council.changeVoters(change).then(
      () => {
        this.#isChanging = false
        // Continue immediately, so as not to stay at an even number of voters.
        this.look()
      },
      () => {
        // The next poll starts from whichever configuration resulted.
        this.#isChanging = false
      },
    )
  }

  /** Uses voter ids, not member numbers. */
  #next(council: Council): SeatChange | undefined {
    const members: VoterMember[] = [...this.#parts.facts().members()].map(({ peer, kind, status }) => ({
      number: seatOf(peer),
      kind,
      status,
    }))
    const seated = new Set(members.map(({ number }) => number))
    const nowMs = this.#parts.clock.now()
    for (const seat of this.#emptyMs.keys()) if (seated.has(seat)) this.#emptyMs.delete(seat)
    for (const seat of council.voters) {
      if (seated.has(seat)) continue
      const sinceMs = this.#emptyMs.get(seat) ?? nowMs
      this.#emptyMs.set(seat, sinceMs)
      const isAwaited = nowMs - sinceMs < voteKeptMs && !this.#isGone(seat)
      if (isAwaited) members.push({ number: seat, kind: 'trusted', status: 'up' })
    }
    return usable(nextVoterChange(members, council.voters, council.leader), council.voters, seated)
  }

  /** Do not wait for a node that left gracefully or was replaced by one with different keys. */
  #isGone(seat: number): boolean {
    const facts = this.#parts.facts()
    const last = facts.ended().findLast(({ peer }) => seatOf(peer) === seat)
    return last !== undefined && (last.end === 'left' || facts.memberByName(last.name) !== undefined)
  }
}

/** If removing a live voter would lose the quorum, removes an absent voter instead, even within its grace period. */
function usable(
  change: SeatChange | undefined,
  voters: readonly number[],
  seated: ReadonlySet<number>,
): SeatChange | undefined {
  if (change === undefined || 'add' in change || !seated.has(change.remove)) return change
  const left = voters.filter((seat) => seat !== change.remove)
  if (left.filter((seat) => seated.has(seat)).length * 2 > left.length) return change
  const absent = voters.find((seat) => !seated.has(seat))
  return absent === undefined ? change : { remove: absent }
}
