// Chooses the next single change to the council's voters.
import { isTrusted } from '../state/member.ts'
import { crowdingOf } from './failure-domains.ts'
import { floorVoters } from '../state/replicas/redundancy.ts'
import type { Labelled } from './failure-domains.ts'
import type { VoterChange } from '../council/council.ts'
import type { Member } from '../state/member.ts'

/** Five voters tolerate two failures; more slow every commit for little gain. */
export const votersMax = 5

export interface VoterMember extends Pick<Member, 'number' | 'kind' | 'status'>, Labelled {
  /** A voter that is no member at present, and is expected to return. */
  readonly isAbsent?: boolean
}

/**
 * Converges on an odd number of trusted voters that are up. An even count enlarges the quorum without tolerating
 * more failures. As a result, a two-node cluster has one voter and its log depends on one disk.
 * The voters are spread over zones, and then over hosts.
 * @param leader removed last
 * @returns undefined if no change is needed or possible
 */
export function nextVoterChange(
  members: readonly VoterMember[],
  voters: readonly number[],
  leader?: number,
): VoterChange | undefined {
  const byNumber = new Map(members.map((member) => [member.number, member]))
  const voting = voters.toSorted((a, b) => a - b)
  const gone = voting.find((number) => !byNumber.has(number))
  // Former members count towards the quorum but never respond, so remove them first.
  if (gone !== undefined && voting.length > 1) return { remove: gone }
  const fit = members.filter((member) => isEligible(member, voting)).toSorted((a, b) => a.number - b.number)
  if (fit.length === 0) return undefined
  const wanted = Math.min(votersMax, fit.length % 2 === 0 ? fit.length - 1 : fit.length)
  const kept = fit.filter(({ number }) => voting.includes(number))
  const unfit = voting.find((number) => !kept.some((member) => member.number === number))
  const spare = fit.filter((member) => !kept.includes(member))
  const [next] = byCrowding(spare, kept)
  // A draining voter stays until it is replaced, unless the voter limit is reached.
  if (kept.length < wanted && next !== undefined && voting.length < votersMax) return { add: next.number }
  if (unfit !== undefined) return removal(unfit, voting)
  const removable = byCrowding(
    kept.filter(({ number }) => number !== leader),
    kept,
  )
  if (kept.length > wanted) return removal(removable.at(-1)?.number, voting)
  const areAllUp = kept.every(({ status, isAbsent }) => status === 'up' && isAbsent !== true)
  return areAllUp ? beginSwap(kept, removable, spare) : undefined
}

/** Like `nextVoterChange`, but keeps `floorVoters` seats. A voter that is away or draining first gets a replacement. */
export function nextVoterChangeAboveFloor(
  members: readonly VoterMember[],
  voters: readonly number[],
  leader?: number,
): VoterChange | undefined {
  const change = nextVoterChange(members, voters, leader)
  if (change !== undefined && 'add' in change) return change
  const present = members.filter(({ isAbsent }) => isAbsent !== true)
  const absent = voters.find((voter) => present.every(({ number }) => number !== voter))
  if (voters.length > floorVoters) return change && { remove: absent ?? change.remove }
  const { kept = [], spare = [] } = Object.groupBy(
    present.filter((member) => isEligible(member, voters)),
    ({ number }) => (voters.includes(number) ? 'kept' : 'spare'),
  )
  const [next] = kept.length < floorVoters ? byCrowding(spare, kept) : []
  return next && { add: next.number }
}

/** The first half of a swap that improves the spread. The rules for too many or too few voters complete it. */
function beginSwap(
  voters: readonly VoterMember[],
  removable: readonly VoterMember[],
  spare: readonly VoterMember[],
): VoterChange | undefined {
  for (const voter of removable.toReversed()) {
    const others = voters.filter((one) => one !== voter)
    const [better] = byCrowding(spare, others)
    if (better === undefined || crowdingOf(better, others) >= crowdingOf(voter, others)) continue
    // The council's log cannot hold a sixth voter. Four voters still tolerate a failure.
    return voters.length < votersMax ? { add: better.number } : { remove: voter.number }
  }
  return undefined
}

/** Those that share the fewest zones and hosts with the voters come first. */
function byCrowding(members: readonly VoterMember[], voters: readonly VoterMember[]): VoterMember[] {
  return members.toSorted((a, b) => crowdingOf(a, voters) - crowdingOf(b, voters))
}

/** The founder is the only member that votes while joining. */
function isEligible(member: VoterMember, voting: readonly number[]): boolean {
  if (!isTrusted(member) || member.status === 'draining') return false
  return member.status === 'up' || voting.includes(member.number)
}

/** Never removes the last voter. */
function removal(number: number | undefined, voting: readonly number[]): VoterChange | undefined {
  return number === undefined || voting.length < 2 ? undefined : { remove: number }
}
