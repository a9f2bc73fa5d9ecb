// Entity details and per-type statistics for admin commands.
import { activationTableOf } from './residents.ts'
import type { Cell } from '../../runtime/cell.ts'
import type { PassivationBlocker } from './may-sleep.ts'

export interface EntityView {
  /** Idle time before passivation. */
  readonly idleMs: number
  /** What currently prevents passivation, or null. */
  readonly keptAwakeBy: PassivationBlocker | null
}

/** Null if the actor is not an entity. Linear in the number of activations of its type. */
export function entityView(cell: Cell): EntityView | null {
  const view = activationTableOf(cell.host)?.inspect(cell)
  return view === undefined ? null : { idleMs: view.idleMs, keptAwakeBy: view.reason ?? null }
}
