// Node statistics that other members can query.
import { packageVersion } from '../../../platform/version.ts'
import { gather } from '../../framework/dispatch/gather.ts'
import { threadStatsProbe } from './thread-stats.ts'
import type { CommandNode } from '../../framework/context.ts'

/** Must differ from every command name. */
export const nodeStatsName = 'pulse'

export interface NodeStats {
  /** The node's lease has expired. */
  readonly isFrozen: boolean
  readonly actors: number
  /** Roots that it has taken over and that do not run yet. */
  readonly takingOver: number
  /** The version of Troupe. */
  readonly release: string
}

/** Shorter than the caller's timeout, so that a blocked worker does not make its node look unreachable. */
const threadTimeoutMs = 250

export async function nodeStats(node: CommandNode, signal: AbortSignal): Promise<NodeStats> {
  const { cluster } = node
  const { parts } = await gather(node, threadStatsProbe, { input: null, signal, ms: threadTimeoutMs })
  return {
    isFrozen: cluster?.isFrozen !== false,
    actors: parts.reduce((sum, { data }) => sum + data.actors, 0),
    takingOver: cluster?.takingOver ?? 0,
    release: packageVersion(),
  }
}

/** Validates a remote response; undefined if it is malformed. */
export function parseNodeStats(value: unknown): NodeStats | undefined {
  const { isFrozen, actors, takingOver, release } = Object(value) as Partial<Record<keyof NodeStats, unknown>>
  if (typeof isFrozen !== 'boolean' || typeof actors !== 'number' || typeof takingOver !== 'number')
    return undefined
  return {
    isFrozen,
    actors,
    takingOver,
    release: typeof release === 'string' ? release.slice(0, 40) : 'unknown',
  }
}
