// One member's suspicion of another, with its evidence.

/** Identifies one incarnation of a node. */
export type MemberNumber = number

/**
 * `silence` phi exceeded the threshold · `unreachable` a reconnect got no response · `refused` the member's own
 * address refused a reconnect, so its process is gone.
 */
export type Evidence = 'silence' | 'unreachable' | 'refused'

export interface Suspicion {
  /** The suspected member. */
  readonly member: MemberNumber
  /** `link-broken`: unreachable from here, but reachable by others. */
  readonly says: 'suspects' | 'link-broken'
  readonly evidence: Evidence
  /** Duration of the silence, excluding the observer's stalls. */
  readonly silentMs: number
  /** How unlikely the silence is, as a negative power of ten; at most `phiMax`. */
  readonly phi: number
  /** Age of the suspicion. */
  readonly forMs: number
  /** An observer that never connected cannot tell a crash from a missing route. */
  readonly hadConnection: boolean
  /** Recently cleared suspicions of this member. */
  readonly flaps: number
  /** For `link-broken`, the members that reached it. */
  readonly heardBy: readonly MemberNumber[]
}

/** Caps phi, because Infinity is not plain data. */
export const phiMax = 1_000

/** Suspicions per heartbeat; a member with more is itself isolated. */
export const suspicionsMax = 1_000
