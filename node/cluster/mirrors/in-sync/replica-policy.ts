// Decides which mirrors an owner drops from a unit's in-sync set.

export interface ReplicaState {
  readonly node: string
  /** Whether it is a member with a registered journal. */
  readonly isLive: boolean
  /** Whether it is up and not draining. */
  readonly isOpen: boolean
  readonly isLate: boolean
  /** An assigned mirror: writes wait for it whether it is in the set or not. */
  readonly isMirror: boolean
  /** A mirror, the unit's next owner, or a node on which it belongs while placement is held. */
  readonly isWanted: boolean
  /** One of its copies has diverged and must be reset. */
  readonly isDiverged: boolean
}

export interface ReplicaNeeds {
  /** Desired mirrors besides the owner. */
  readonly count: number
  /** Whether a write is waiting for a mirror that is down. */
  readonly isBlocked: boolean
}

/**
 * A mirror that is down still has all records until the next write, and a former one keeps receiving them, so both
 * stay until the mirrors have caught up.
 * @param mirrors the in-sync mirrors except the owner
 */
export function replicasToDrop(
  mirrors: readonly ReplicaState[],
  { count, isBlocked }: ReplicaNeeds,
): string[] {
  const healthy = mirrors.filter(
    ({ isMirror, isOpen, isLate, isDiverged }) => isMirror && isOpen && !isLate && !isDiverged,
  )
  const isDropped = ({ isLive, isLate, isMirror, isWanted, isDiverged }: ReplicaState): boolean => {
    if (isDiverged || (isLate && !isMirror) || (!isLive && isBlocked)) return true
    return !isWanted && healthy.length >= count
  }
  return mirrors.filter(isDropped).map(({ node }) => node)
}
