// Entity details and per-type statistics for admin commands.
import { residentsOf } from './residents.ts'
import type { Cell } from '../../runtime/cell.ts'
import type { AwakeReason } from './may-sleep.ts'

export interface EntityView {
  /** Idle time before passivation. */
  readonly idleMs: number
  /** What currently prevents passivation, or null. */
  readonly keptAwakeBy: AwakeReason | null
}

/** Null if the actor is not an entity. Linear in the number of activations of its type. */
export function entityView(cell: Cell): EntityView | null {
  const view = residentsOf(cell.host)?.look(cell)
  return view === undefined ? null : { idleMs: view.idleMs, keptAwakeBy: view.reason ?? null }
}
