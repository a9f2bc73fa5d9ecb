// Checks whether persistence and reliable delivery allow passivation.
import { committing } from '../cell/cell-flags.ts'
import type { Cell } from '../cell/cell.ts'

/**
 * True if no write is in flight and all acknowledgements are sent and committed. Future durable timers do not
 * prevent passivation, because the actor is reactivated for them.
 */
export function isQuiet(cell: Cell): boolean {
  if ((cell.flags & committing) !== 0) return false
  const extras = cell.extrasIfAny
  return extras === undefined || ((extras.inbox?.isQuiet ?? true) && (extras.durable?.isQuiet ?? true))
}
