// Dry run of planned moves between nodes.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { movesAtOnceDefault } from '../../../cluster/moves/moves.ts'
import { onlyPlanned } from './node-moves.ts'
import { mapConcurrent } from '../../../cluster/moves/map-concurrent.ts'
import type { Cluster } from '../../../cluster/cluster.ts'
import type { FaultRecord } from '../../../../runtime/faults/fault.ts'
import type { NodeMove } from '../../../../runtime/cluster/placement/spread-plan.ts'
import type { NodeMoveResult } from './node-moves.ts'
import type { CommandContext } from '../../framework/context.ts'

/** A root that could not be moved back from its target. */
export interface IrreversibleMove {
  readonly path: string
  readonly fault: FaultRecord
}

export interface DryRunResult {
  /** As planned, or refused with the reason. */
  readonly moves: readonly NodeMoveResult[]
  readonly oneWay: readonly IrreversibleMove[]
}

/** Runs each root's preflight check on its node, without measuring its size. */
export async function dryRunMoves(
  { moves }: Pick<Cluster, 'moves'>,
  plan: readonly NodeMove[],
  { signal }: Pick<CommandContext, 'signal'>,
): Promise<DryRunResult> {
  const ends = new Map<string, NodeMoveResult>(onlyPlanned(plan).map((move) => [move.path, move]))
  const oneWay: IrreversibleMove[] = []
  const one = async (move: NodeMove): Promise<Fault | undefined> => {
    const { path, to: node } = move
    try {
      const { whyNot, oneWay: fault } = await moves.plan(path, { node }, { isWeighed: false })
      if (fault !== null) oneWay.push({ path, fault })
      return whyNot === null ? undefined : Fault.from(whyNot)
    } catch (error) {
      return Fault.wrap(error, 'move-failed', `Cannot plan the move of "${path}"`)
    }
  }
  const refuse = async (move: NodeMove): Promise<void> => {
    const fault = await one(move)
    const end = ends.get(move.path)
    if (fault !== undefined && end !== undefined)
      ends.set(move.path, { ...end, outcome: 'refused', fault: fault.toJSON() })
  }
  const all = mapConcurrent(plan, refuse, { atOnceMax: movesAtOnceDefault, isOver: () => signal.aborted })
  while ((await all.next()).done !== true);
  return { moves: [...ends.values()], oneWay: oneWay.toSorted((a, b) => (a.path < b.path ? -1 : 1)) }
}
