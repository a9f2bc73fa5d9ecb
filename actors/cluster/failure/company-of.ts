// Chooses which members exchange heartbeats.
import type { MemberNumber } from './opinion.ts'

/** Up to this cluster size, heartbeats form a full mesh. */
export const everybodyMax = 16
/** In larger clusters a non-voter monitors the voters and this many ring neighbours on each side. */
export const neighboursMax = 4

interface Seated {
  readonly member: MemberNumber
  readonly isVoter: boolean
}

/**
 * A member's heartbeat peers; the relation is symmetric. A full mesh has quadratic cost, and a majority of a
 * member's observers suffices to detect its failure.
 * @param members one view; the member itself is among them
 */
export function companyOf(members: readonly Seated[], own: MemberNumber): ReadonlySet<MemberNumber> {
  const isVoter = members.some((one) => one.member === own && one.isVoter)
  const isForAll = isVoter || members.length <= everybodyMax
  const near = isForAll ? members : [...members.filter((one) => one.isVoter), ...neighboursOf(members, own)]
  const company = new Set(near.map(({ member }) => member))
  company.delete(own)
  return company
}

function neighboursOf(members: readonly Seated[], own: MemberNumber): Seated[] {
  const ring = members.toSorted((a, b) => a.member - b.member)
  const at = ring.findIndex(({ member }) => member === own)
  return ring.filter((_, index) => {
    const steps = Math.abs(index - at)
    return Math.min(steps, ring.length - steps) <= neighboursMax
  })
}
