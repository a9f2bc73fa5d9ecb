// Measures root load and inter-thread traffic, then plans and executes moves between threads.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { imbalance, planMoves } from '../../../hosting/thread-placement/rebalance.ts'
import { callerIn, ratesOf, trafficRatesOf } from '../../../hosting/thread-placement/root-rates.ts'
import { gatherMsMax, servingThreads } from '../../framework/dispatch/gather.ts'
import { unlessAborted, withTimeout, within } from '../../../../runtime/time/timeout.ts'
import { noThreads } from './move.ts'
import type { MoveOutcome } from './node-moves.ts'
import type { CommandNode } from '../../framework/context.ts'
import type {
  BalanceFacts,
  BalanceRoot,
  BalanceThread,
} from '../../../hosting/thread-placement/load-model.ts'
import type { ThreadCoordinator } from '../../../hosting/thread-coordinator.ts'
import type { ThreadLoadSample } from '../../../hosting/thread-placement/root-rates.ts'
import type { Goal, PlannedMove } from '../../../hosting/thread-placement/rebalance.ts'

export interface BalanceInput {
  readonly over: number
  readonly limit: number
  readonly dryRun: boolean
}

/** A planned move and its outcome. */
export type BalanceMove = PlannedMove & MoveOutcome

export interface BalanceResult {
  readonly goal: Goal
  /** Measurement period. */
  readonly overMs: number
  /** Utilization gap between the busiest and the idlest thread, from 0 to 1. */
  readonly imbalanceBefore: number
  readonly imbalanceAfter: number
  /** Movable roots considered. */
  readonly roots: number
  readonly moves: readonly BalanceMove[]
}

/** @throws {Fault} `thread-unknown` the node has no threads · `thread-silent` `thread-lost` */
export async function balance(
  node: CommandNode,
  goal: Goal,
  { over, limit, dryRun }: BalanceInput,
  signal: AbortSignal,
): Promise<BalanceResult> {
  const { coordinator } = node
  if (coordinator === undefined) throw noThreads(`${goal} actors`)
  const { host } = node.runtime
  const { clock } = host
  // A thread that is left out would count as idle, and actors would move to it.
  const sample = (): Promise<ThreadLoadSample[]> => {
    const samples = servingThreads(coordinator).map(async ({ slot, id }) => ({
      slot,
      id,
      data: await coordinator.call(id, 'shares', null),
    }))
    return unlessAborted(signal, withTimeout(host, gatherMsMax, Promise.all(samples)))
  }
  const before = await sample()
  await within(clock, { ms: over, signal }, new Promise<never>(() => {}))
  const after = await sample()
  const facts = factsOf(coordinator, { before, after, nowMs: clock.now() })
  const plan = planMoves(goal, facts, { movesMax: limit }).map(withReadableReason)
  const moves: BalanceMove[] = []
  for (const planned of plan) {
    // Sequential: each move pauses a root, and the command may be cancelled between moves.
    moves.push(dryRun ? { ...planned, ...untried } : await tryMove(coordinator, planned, signal))
  }
  return {
    goal,
    overMs: over,
    imbalanceBefore: imbalance(facts),
    imbalanceAfter: imbalance(afterwards(facts, moves)),
    roots: facts.roots.filter(({ moves: isFree }) => isFree).length,
    moves,
  }
}

/** Rewords the pseudo-root that represents a thread's senders, so it does not read as an actor path. */
function withReadableReason(move: PlannedMove): PlannedMove {
  return { ...move, why: move.why.replace(/"thread (\d+)" in thread \1/, 'senders in thread $1') }
}

const untried = { outcome: 'planned', pausedMs: null, fault: null } as const

async function tryMove(
  coordinator: ThreadCoordinator,
  planned: PlannedMove,
  signal: AbortSignal,
): Promise<BalanceMove> {
  try {
    const { pausedMs } = await unlessAborted(signal, coordinator.move(planned.path, planned.to))
    return { ...planned, outcome: 'moved', pausedMs: Math.round(pausedMs * 1_000) / 1_000, fault: null }
  } catch (error) {
    if (!Fault.is(error) || error.code === 'command-cancelled') throw error
    return { ...planned, outcome: 'refused', pausedMs: null, fault: error.toJSON() }
  }
}

/** The placement after the moves. */
function afterwards(facts: BalanceFacts, moves: readonly BalanceMove[]): BalanceFacts {
  const to = new Map(
    moves.flatMap(({ path, to: slot, outcome }) => (outcome === 'refused' ? [] : [[path, slot] as const])),
  )
  return { ...facts, roots: facts.roots.map((root) => ({ ...root, slot: to.get(root.path) ?? root.slot })) }
}

interface Samples {
  readonly before: readonly ThreadLoadSample[]
  readonly after: readonly ThreadLoadSample[]
  readonly nowMs: number
}

function factsOf(coordinator: ThreadCoordinator, { before, after, nowMs }: Samples): BalanceFacts {
  const { homes } = coordinator.directory
  const roots = ratesOf(before, after).map((root) =>
    Object.assign({ movedMs: homes.get(root.path)?.movedMs }, root),
  )
  const threads = coordinator.workerPool.serving.map(({ slot, status }) => ({
    slot,
    status: status === 'spare' ? ('up' as const) : status,
    otherShare: 0,
  }))
  return {
    nowMs,
    roots: [...roots, ...callersOf(threads)],
    threads,
    talk: trafficRatesOf({ before, after, roots }),
  }
}

function callersOf(threads: readonly BalanceThread[]): BalanceRoot[] {
  return threads.map(({ slot }) => ({ path: callerIn(slot), slot, cpuShare: 0, rate: 0, moves: false }))
}
