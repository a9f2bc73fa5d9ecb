// Picks between two streams of a session so that both sides agree without negotiating.

export interface StreamRank {
  /** Set by the dialler to one more than the highest it has seen. */
  readonly generation: number
  /** Dialled by the node with the lower peer id. */
  readonly isByLower: boolean
}

/** The higher generation wins. On a tie, the stream dialled by the lower peer id wins. */
export function replaces(candidate: StreamRank, current: StreamRank | undefined): boolean {
  if (current === undefined || candidate.generation > current.generation) return true
  return candidate.generation === current.generation && candidate.isByLower && !current.isByLower
}
