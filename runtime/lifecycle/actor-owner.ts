// Makes an actor the owner of the promises that its code leaves behind.
import { absent, closed, down } from '../cell-flags.ts'
import { outOfContext } from '../context.ts'
import { Fault } from '../fault.ts'
import { capacityFault } from '../work/activities.ts'
import { startTask } from '../work/tasks.ts'
import type { Cell } from '../cell.ts'
import type { Owner } from '../context.ts'

/** An unhandled rejection is logged, and then supervised like a failed task if its incarnation still runs. */
export function ownerOf(cell: Cell): Owner {
  const { incarnation } = cell
  return {
    clock: cell.host.clock,
    get path() {
      return cell.path
    },
    rejected(reason) {
      const { host } = cell
      host.events.emit('log', cell, rejectionLine(reason))
      const isRunning = cell.incarnation === incarnation && (cell.flags & (absent | closed | down)) === 0
      if (!isRunning || host.supervision.directive(cell, reason) === 'resume') return
      const fail = (): never => {
        throw reason
      }
      if (capacityFault(cell) === undefined) outOfContext(() => startTask(cell, fail, {}))
    },
  }
}

/** The log line for a rejection that nothing awaits. */
export function rejectionLine(reason: unknown): { level: 'error'; message: string; details: unknown } {
  const { code, message } = Fault.wrap(reason, 'rejection-unhandled', 'A promise failed')
  const stack = Error.isError(reason) ? reason.stack : undefined
  return { level: 'error', message: `Unhandled rejection: ${message}`, details: { code, stack } }
}
