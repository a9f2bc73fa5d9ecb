// Chooses which members exchange heartbeats.
import type { MemberNumber } from './suspicion.ts'

/** Up to this cluster size, heartbeats form a full mesh. */
export const fullMeshMembersMax = 16
/** In larger clusters a non-voter monitors the voters and this many ring neighbours on each side. */
export const neighboursMax = 4

interface RingMember {
  readonly member: MemberNumber
  readonly isVoter: boolean
}

/**
 * A member's heartbeat peers; the relation is symmetric. A full mesh has quadratic cost, and a majority of a
 * member's observers suffices to detect its failure.
 * @param members one view; the member itself is among them
 */
export function heartbeatPeersOf(
  members: readonly RingMember[],
  own: MemberNumber,
): ReadonlySet<MemberNumber> {
  const isVoter = members.some((one) => one.member === own && one.isVoter)
  const isForAll = isVoter || members.length <= fullMeshMembersMax
  const near = isForAll ? members : [...members.filter((one) => one.isVoter), ...neighboursOf(members, own)]
  const heartbeatPeers = new Set(near.map(({ member }) => member))
  heartbeatPeers.delete(own)
  return heartbeatPeers
}

function neighboursOf(members: readonly RingMember[], own: MemberNumber): RingMember[] {
  const ring = members.toSorted((a, b) => a.member - b.member)
  const at = ring.findIndex(({ member }) => member === own)
  return ring.filter((_, index) => {
    const steps = Math.abs(index - at)
    return Math.min(steps, ring.length - steps) <= neighboursMax
  })
}
