// Node statistics that other members can query.
import type { Node } from '../../node.ts'

/** Must differ from every command name. */
export const nodeStatsName = 'pulse'

export interface NodeStats {
  /** The node's lease has expired. */
  readonly isFrozen: boolean
  readonly actors: number
  /** Roots that it has taken over and that do not run yet. */
  readonly takingOver: number
}

export function nodeStats({ cluster, runtime }: Node): NodeStats {
  return {
    isFrozen: cluster?.isFrozen !== false,
    actors: runtime.host.totals.actors,
    takingOver: cluster?.takingOver ?? 0,
  }
}

/** Validates a remote response; undefined if it is malformed. */
export function parseNodeStats(value: unknown): NodeStats | undefined {
  const { isFrozen, actors, takingOver } = Object(value) as Partial<Record<keyof NodeStats, unknown>>
  if (typeof isFrozen !== 'boolean' || typeof actors !== 'number' || typeof takingOver !== 'number')
    return undefined
  return { isFrozen, actors, takingOver }
}
