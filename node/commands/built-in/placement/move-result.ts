// The result of `move`.
import type { FaultRecord } from '../../../../runtime/faults/fault.ts'

/** A planned or completed move. */
export interface Moved {
  readonly path: string
  /** Thread slots (0 is the main thread); null for node moves. */
  readonly from: number | null
  readonly to: number | null
  /** The names of nodes; null from thread to thread. */
  readonly fromNode: string | null
  readonly toNode: string | null
  /** The root and all below it. */
  readonly actors: number
  /** Queued and stashed messages. */
  readonly messages: number
  /** Estimated serialized size. */
  readonly bytes: number
  /** Why it cannot move; null if it can. */
  readonly whyNot: FaultRecord | null
  /** Why it could not come back, because newer code runs there; null if it could. */
  readonly oneWay: FaultRecord | null
  readonly hasMoved: boolean
  /** Measured pause; null if it has not moved. */
  readonly pausedMs: number | null
  /** Pause estimated from the size; null for thread moves. */
  readonly pauseMs: number | null
  /** Why the root stayed in the target node's main thread instead of reaching a worker; otherwise null. */
  readonly stranded: FaultRecord | null
  /** Cancellation arrived after the move had committed. */
  readonly wasLate: boolean
  /** For an entity that changes its node: its shard, and the types whose entities in that shard go along. */
  readonly shard?: { readonly number: number; readonly types: readonly string[] }
}

export const notMoved: Pick<Moved, 'hasMoved' | 'pausedMs' | 'stranded' | 'wasLate'> = {
  hasMoved: false,
  pausedMs: null,
  stranded: null,
  wasLate: false,
}
