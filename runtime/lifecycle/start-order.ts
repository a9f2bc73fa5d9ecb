// Keeps the start order of a tree that restarts while a child's dependency is down.
//
// A tree's first start fails as a whole. In a later start, after a restart or the loss of a thread or node, a child
// with a backoff retries instead. The child and its ancestors are then `unready`, and their later siblings are
// `queued`: they have a mailbox but no incarnation. Whenever an actor becomes ready, the next queued sibling starts.
//
// The first start of an app's declared root counts as a later one, unless it fails on a bug or an invalid setting.
//
// No hook waits for any of this, so a waiting tree can stop and move like any other.
import { booting, down, ended, halting, queued, recovering, starting, unready } from '../cell/cell-flags.ts'
import { isBug } from '../faults/app-faults.ts'
import { hasTrait } from '../faults/declaration.ts'
import type { Cell } from '../cell/cell.ts'
import type { Fault } from '../faults/fault.ts'

/** Whether the children that `parent` starts now belong to a tree that has run before. */
export function recoversChildren({ flags }: Cell): boolean {
  return (flags & recovering) !== 0
}

/** Whether a failed start of this new cell goes to its supervisor instead of its spawner. */
export function retriesFailedStart(cell: Cell, fault: Fault): boolean {
  if ((cell.flags & booting) !== 0 && needsFix(fault)) return false
  return (cell.flags & recovering) !== 0 && cell.host.supervision.retriesIndefinitely(cell)
}

function needsFix(fault: Fault): boolean {
  return fault.code === 'start-failed'
    ? fault.details?.['isBug'] === true || isBug(fault.cause)
    : hasTrait(fault, 'unstartable')
}

export function markUnready(cell: Cell): void {
  // The guardian is left out, because roots do not wait for each other.
  for (let next = cell; next.parent !== undefined; next = next.parent) next.flags |= unready
}

/** Queues a cell that is down if an earlier sibling is unready. Returns whether it did. */
export function queueBehindUnready(cell: Cell): boolean {
  const { parent } = cell
  if (parent === undefined || (parent.flags & unready) === 0) return false
  // A pool's workers do not depend on each other, unless its strategy says so.
  const { pool, spec } = parent.definition
  if (pool !== undefined && (spec.supervision?.strategy ?? 'one-for-one') === 'one-for-one') return false
  let earlier = cell.previous
  while (earlier !== undefined && (earlier.flags & unready) === 0) earlier = earlier.previous
  if (earlier === undefined) return false
  cell.flags |= queued | unready
  return true
}

/** Starts the next queued actor. Call when `cell` has started, or has lost an unready child. */
export function continueStarts(cell: Cell): void {
  if ((cell.flags & (unready | down | halting | ended)) !== unready) return
  let child = cell.firstChild
  while (child !== undefined && (child.flags & unready) === 0) child = child.next
  if (child === undefined) {
    if ((cell.flags & starting) !== 0 || cell.definition.standsForUnready?.(cell.state) === true) return
    cell.flags &= ~unready
    if (cell.parent !== undefined) continueStarts(cell.parent)
  } else if ((child.flags & queued) !== 0) {
    child.flags &= ~queued
    cell.host.supervision.scheduleStart(child, 0)
  }
}
