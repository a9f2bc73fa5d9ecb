// Describes a node's mirrors and their lag.
import type { Cluster } from '../../../cluster/cluster.ts'
import type { Located } from '../../framework/dispatch/location.ts'

/** One mirror of a node. */
export interface MirrorLine extends Located {
  /** Its name; null where the node has none. */
  readonly mirror: string | null
  /** Durable roots and shards to replicate, and for how many it is in sync. */
  readonly roots: number
  readonly held: number
  /** Actors with writes waiting for replication. */
  readonly behind: number
  /** How long a response has been outstanding; 0 if none is. */
  readonly lateMs: number
}

/** This node's mirrors: a placeholder row if it has none, and no rows if it has no journal. */
export function mirrorsOf({ facts, member: self, mirrors: own }: Cluster, nowMs: number): MirrorLine[] {
  if (own === undefined) return []
  const assigned = facts.member(self)?.mirrors ?? []
  if (assigned.length === 0) return [{ mirror: null, roots: 0, held: 0, behind: 0, lateMs: 0 }]
  const { ownership, sets, pool } = own
  const keys = ownership
    .keys()
    .filter((key) => sets.has(key, self) && ownership.ofKey(key)?.isMirrored === true)
  return assigned.map((member) => {
    const { behind = 0, laggingSinceMs = Infinity } = pool.shared.get(member) ?? {}
    return {
      mirror: facts.member(member)?.name ?? `member ${member}`,
      held: keys.filter((key) => sets.has(key, member)).length,
      roots: keys.length,
      behind,
      lateMs: Math.max(0, Math.round(nowMs - laggingSinceMs)),
    }
  })
}
