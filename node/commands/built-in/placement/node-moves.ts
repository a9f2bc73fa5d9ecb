// Executes planned moves between nodes concurrently.
import type { Cluster } from '../../../cluster/cluster.ts'
import type { FaultRecord } from '../../../../runtime/faults/fault.ts'
import type { NodeMove } from '../../../../runtime/cluster/placement/spread-plan.ts'
import type { CommandContext } from '../../framework/context.ts'

/** Of a planned move, between nodes or threads. */
export interface MoveOutcome {
  readonly outcome: 'planned' | 'moved' | 'refused'
  readonly pausedMs: number | null
  /** Why it was refused; null if it was not. */
  readonly fault: FaultRecord | null
}

export type NodeMoveResult = NodeMove & MoveOutcome

/** After cancellation, moves that have not started are reported as `planned`. */
export async function executeMoves(
  { moves }: Cluster,
  plan: readonly NodeMove[],
  { signal, progress }: CommandContext,
): Promise<NodeMoveResult[]> {
  const targets = new Map(plan.map(({ path, to }) => [path, to]))
  const ends = new Map<string, NodeMoveResult>(onlyPlanned(plan).map((move) => [move.path, move]))
  let done = 0
  const all = moves.moveAll(targets.keys(), (path) => ({ node: targets.get(path) ?? '' }), { signal })
  for await (const { path, moved, fault } of all) {
    progress?.(++done, plan.length)
    const move = ends.get(path)
    if (move === undefined) continue
    if (moved === undefined) ends.set(path, { ...move, outcome: 'refused', fault: fault.toJSON() })
    else ends.set(path, { ...move, outcome: 'moved', pausedMs: Math.round(moved.pausedMs * 1_000) / 1_000 })
  }
  return [...ends.values()]
}

export function onlyPlanned(plan: readonly NodeMove[]): NodeMoveResult[] {
  return plan.map((move) => ({ ...move, outcome: 'planned', pausedMs: null, fault: null }))
}
