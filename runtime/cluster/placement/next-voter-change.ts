// Chooses the next single change to the council's voters.
import { isTrusted } from '../state/member.ts'
import type { VoterChange } from '../council/council.ts'
import type { Member } from '../state/member.ts'

/** Five voters tolerate two failures; more slow every commit for little gain. */
export const votersMax = 5

export type VoterMember = Pick<Member, 'number' | 'kind' | 'status'>

/**
 * Converges on an odd number of trusted voters that are up. An even count enlarges the quorum without tolerating
 * more failures. As a result, a two-node cluster has one voter and its log depends on one disk.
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
  const fit = members.filter((member) => isEligible(member, voting)).map(({ number }) => number)
  if (fit.length === 0) return undefined
  const wanted = Math.min(votersMax, fit.length % 2 === 0 ? fit.length - 1 : fit.length)
  const kept = voting.filter((number) => fit.includes(number))
  const unfit = voting.find((number) => !fit.includes(number))
  const next = fit.filter((number) => !voting.includes(number)).toSorted((a, b) => a - b)[0]
  // A draining voter stays until it is replaced, unless the voter limit is reached.
  if (kept.length < wanted && next !== undefined && voting.length < votersMax) return { add: next }
  if (unfit !== undefined) return removal(unfit, voting)
  if (kept.length > wanted)
    return removal(
      kept.findLast((number) => number !== leader),
      voting,
    )
  return undefined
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
