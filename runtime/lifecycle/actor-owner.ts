// Makes an actor the owner of the promises and callbacks that its code leaves behind.
import { closed, down, detached, ended, starting } from '../cell/cell-flags.ts'
import { outOfContext } from '../cell/context.ts'
import { Fault } from '../faults/fault.ts'
import { publishIfBug, referenceNote } from '../faults/bug-reports.ts'
import { failBeforeNextMessage } from '../handlers/tasks.ts'
import { failStart } from './start.ts'
import { describeThrown } from '../faults/thrown.ts'
import { Bug } from '../base/invariant.ts'
import type { Cell } from '../cell/cell.ts'
import type { Clock } from '../contracts/clock.ts'
import type { Owner } from '../cell/context.ts'

/** An error that nothing catches is logged, and then supervised like a failed task if its incarnation still runs. */
export function ownerOf(cell: Cell): Owner {
  return new ActorOwner(cell)
}

class ActorOwner implements Owner {
  readonly #cell: Cell
  readonly #incarnation: number

  constructor(cell: Cell) {
    this.#cell = cell
    this.#incarnation = cell.incarnation
  }

  get clock(): Clock {
    return this.#cell.host.clock
  }

  get path(): string {
    return this.#cell.path
  }

  rejected(reason: unknown): void {
    const cell = this.#cell
    cell.host.events.emit('log', cell, rejectionLine(reason))
    if (mustFail(cell, this.#incarnation, reason)) outOfContext(() => failBeforeNextMessage(cell, reason))
  }

  threw(error: unknown): boolean {
    const cell = this.#cell
    // A detached actor lives on where it has moved.
    const isAlive = (cell.flags & (ended | detached)) !== ended
    if (!isAlive || error instanceof Bug) return false
    publishIfBug(error, 'handler-failed')
    const message = `Uncaught exception in a callback: ${describeThrown(error).message}${referenceNote(error)}`
    const stack = Error.isError(error) ? error.stack : undefined
    cell.host.events.emit('log', cell, { level: 'error', message, details: { stack } })
    if (mustFail(cell, this.#incarnation, error)) outOfContext(() => failRunningCode(cell, error))
    return true
  }
}

function mustFail(cell: Cell, incarnation: number, error: unknown): boolean {
  const isRunning =
    cell.incarnation === incarnation && (cell.flags & (ended | detached | closed | down)) === 0
  return isRunning && cell.host.supervision.directive(cell, error) !== 'resume'
}

/** A start or a handler may be waiting for the callback that threw, and would then never end. */
function failRunningCode(cell: Cell, error: unknown): void {
  if ((cell.flags & starting) !== 0) failStart(cell, error)
  else {
    const { incarnation } = cell
    cell.failHandler?.(error)
    // An entity only undoes a failed message, so it needs the failed task as well.
    if (mustFail(cell, incarnation, error)) failBeforeNextMessage(cell, error)
  }
}

/** The log line for a rejection that nothing awaits. */
export function rejectionLine(reason: unknown): { level: 'error'; message: string; details: unknown } {
  const { code, message } = Fault.wrap(reason, 'rejection-unhandled', 'A promise failed')
  const stack = Error.isError(reason) ? reason.stack : undefined
  return { level: 'error', message: `Unhandled rejection: ${message}`, details: { code, stack } }
}
