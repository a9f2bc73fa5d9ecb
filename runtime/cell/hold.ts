// Keeps an actor from taking its next message while it may move. It continues when every reason has ended.
import { detached, ended, held } from './cell-flags.ts'
import type { Cell } from './cell.ts'

export type HoldReason = 'shard-pause' | 'slow-message' | 'missing-handler'

const reasonsOf = new WeakMap<Cell, Set<HoldReason>>()

export function hold(cell: Cell, reason: HoldReason): void {
  reasonsOf.set(cell, (reasonsOf.get(cell) ?? new Set<HoldReason>()).add(reason))
  cell.flags |= held
}

/** The actor takes its message in a later turn, so the caller can still stop it first. */
export function endHold(cell: Cell, reason: HoldReason): void {
  const reasons = reasonsOf.get(cell)
  reasons?.delete(reason)
  if (reasons?.size === 0) cell.flags &= ~held
  if ((cell.flags & (ended | detached)) === 0) cell.wake()
}
