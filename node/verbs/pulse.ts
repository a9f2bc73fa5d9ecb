// Node statistics that other members can query.
import type { Node } from '../node.ts'

/** Must differ from every command name. */
export const pulseName = 'pulse'

export interface Pulse {
  /** The node's lease has expired. */
  readonly isFrozen: boolean
  readonly actors: number
  /** Roots that it has taken over and that do not run yet. */
  readonly takingOver: number
}

export function pulse({ cluster, runtime }: Node): Pulse {
  return {
    isFrozen: cluster?.isFrozen !== false,
    actors: runtime.host.totals.actors,
    takingOver: cluster?.takingOver ?? 0,
  }
}

/** Validates a remote response; undefined if it is malformed. */
export function pulseFrom(value: unknown): Pulse | undefined {
  const { isFrozen, actors, takingOver } = Object(value) as Partial<Record<keyof Pulse, unknown>>
  if (typeof isFrozen !== 'boolean' || typeof actors !== 'number' || typeof takingOver !== 'number')
    return undefined
  return { isFrozen, actors, takingOver }
}
