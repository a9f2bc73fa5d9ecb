// Asks an actor to stop. Its last turn does the rest.
import { closed, down, ended } from './cell-flags.ts'
import { STOPPED } from '../protocol/exit.ts'
import { afterActorCode } from './hook.ts'
import type { Cell } from './cell.ts'

/**
 * Closes the mailbox and stops once it is drained. The restart type then treats the exit as a stop, even if the
 * actor fails meanwhile.
 */
export function requestStop(cell: Cell): void {
  const { flags, host } = cell
  if ((flags & (closed | ended)) !== 0) return
  if ((flags & down) !== 0) {
    afterActorCode(host, () => host.supervision.stopDown(cell))
    return
  }
  if (cell.extrasIfAny !== undefined) cell.extras.exit = STOPPED
  cell.flags |= closed
  cell.wake()
}
