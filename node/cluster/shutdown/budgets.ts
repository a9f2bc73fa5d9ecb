// How long each stage of a shutdown may take. A stage without a budget is skipped.
import { Fault } from '../../../runtime/faults/fault.ts'
import { handoffGraceMsMax } from '../../hosting/shard-handoff/timings.ts'
import type { DrainLimits } from './drain.ts'

/** The `--stop-timeout` of `troupe serve` and of every node in a cluster. */
export const stopTimeoutMsDefault = 25_000
/** The shortest stop timeout. */
export const stopTimeoutMsMin = 1_000
/** The longest stop timeout. */
export const stopTimeoutMsMax = 3_600_000

/** The end of the timeout is kept for the last drain, the apps' `stop` hooks and closing the node, in equal parts. */
const reserve = { share: 0.2, longestMs: 3_000, parts: 3 }
/** Of the time that is left for work. Most remains for long handlers, unless the siblings' requests need the shards. */
const shares = { clients: 1 / 3, openPort: 1 / 8, keptShards: 1 / 8, keptForSiblings: 3 / 4 }
/** A stop with a timeout can afford to wait for a failover. */
const patientDrain = { stuckMs: 5_000, copyMs: 0, awaitsBusyRoots: true }

export interface Surroundings {
  /** Whether another node can take this node's clients and shards. */
  readonly hasSuccessor: boolean
  readonly hasSockets: boolean
  /** Whether nodes that share this node's port stop with it. */
  readonly hasSiblings: boolean
}

export interface Budgets {
  readonly clientsMs?: number
  readonly openPortMs?: number
  readonly keptShardsMs?: number
  readonly requestsMs: number
  /** For handlers, tasks, streams and moving seats. */
  readonly workMs?: number
  readonly drain?: DrainLimits
  readonly overdueDrain?: DrainLimits
  readonly hooksMs: number
  readonly drainAfterHooks?: DrainLimits
  /** For the council to decide the moves of captured roots. */
  readonly movesMs: number
}

/** The fixed limits of a node that code has started without a cluster or `stopTimeoutMs`. */
export function budgetsWithoutTimeout({ hasSuccessor, hasSockets, hasSiblings }: Surroundings): Budgets {
  const drain = { withinMs: 4_000, copyMs: 25_000, stuckMs: 500, awaitsBusyRoots: false }
  return {
    ...(hasSuccessor && hasSockets && { clientsMs: 1_000 }),
    ...(hasSiblings && { keptShardsMs: stopTimeoutMsMax }),
    requestsMs: 10_000,
    hooksMs: Infinity,
    drainAfterHooks: { ...drain, forceAfterMs: handoffGraceMsMax },
    movesMs: 1_000,
  }
}

/** The budgets of a stage that begins `elapsedMs` into the timeout. */
export function budgetsWithin(timeoutMs: number, elapsedMs: number, around: Surroundings): Budgets {
  const reserveMs = Math.min(reserve.longestMs, reserve.share * timeoutMs)
  const [leftMs, partMs] = [timeoutMs - reserveMs - elapsedMs, reserveMs / reserve.parts]
  const workMs = Math.max(0, leftMs)
  return {
    ...(around.hasSuccessor && {
      clientsMs: shares.clients * workMs,
      openPortMs: shares.openPort * workMs,
      keptShardsMs: (around.hasSiblings ? shares.keptForSiblings : shares.keptShards) * workMs,
    }),
    requestsMs: workMs,
    workMs,
    drain: { ...patientDrain, withinMs: workMs },
    ...(workMs === 0 && { overdueDrain: { ...patientDrain, withinMs: leftMs + partMs, forceAfterMs: 0 } }),
    hooksMs: timeoutMs - elapsedMs - partMs,
    movesMs: Math.max(partMs / 2, Math.min(workMs, patientDrain.stuckMs)),
  }
}

/** For a node whose actors are frozen for good. Only the apps' hooks get time, for the work that needs no actor. */
export function withoutWaits({ hooksMs }: Budgets): Budgets {
  return { requestsMs: 0, workMs: 0, movesMs: 0, hooksMs: Math.min(hooksMs, reserve.longestMs) }
}

/** @throws {Fault} `config-invalid` */
export function checkStopTimeout(timeoutMs: number | undefined): void {
  if (timeoutMs === undefined) return
  if (typeof timeoutMs === 'number' && timeoutMs >= stopTimeoutMsMin && timeoutMs <= stopTimeoutMsMax) return
  throw new Fault(
    'config-invalid',
    `Cannot use a stopTimeoutMs of ${String(timeoutMs)}: expected ${stopTimeoutMsMin} to ${stopTimeoutMsMax} ms`,
    { hint: 'Choose a little less than the time after which the process is killed.' },
  )
}
