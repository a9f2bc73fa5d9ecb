// Stops, kills and removes actors.
import {
  busy,
  closed,
  down,
  ended,
  halting,
  killPending,
  paused,
  quiescePending,
  remotelySupervised,
  resourcesClosed,
  starting,
  stopOrdered,
  suspended,
} from '../cell/cell-flags.ts'
import { Deadline } from '../time/timer-queue.ts'
import { KILLED, STOPPED } from '../protocol/exit.ts'
import { abandon, canHaltSynchronously, clearIncarnation, Halt, logSkippedHooks } from './halt.ts'
import { afterActorCode } from '../cell/hook.ts'
import { refuseOffers } from '../messaging/offer.ts'
import { deadLetterFault, drop } from '../messaging/router.ts'
import { notifyWatchers, whenEnded } from '../messaging/watches.ts'
import { addChildTally } from '../cell/diagnostics/accounting.ts'
import type { Cell } from '../cell/cell.ts'
import type { DeadReason } from '../messaging/dead-letters.ts'
import type { EventKind } from '../cell/diagnostics/event-log.ts'
import type { Exit } from '../protocol/exit.ts'

/** Ends an incarnation and calls `done` with the actual exit. The mailbox is preserved. */
export function halt(cell: Cell, exit: Exit, done: (exit: Exit) => void): void {
  if (canHaltSynchronously(cell)) {
    cell.flags |= down
    clearIncarnation(cell)
    done(exit)
    return
  }
  new Halt(cell, exit, {
    stopChild,
    killChild: killPermanently,
    done,
  }).run()
}

function stopChild(child: Cell): void {
  stopPermanently(child, STOPPED)
}

/** Stops an actor after its queued messages, within its shutdown timeout, and never restarts it. */
export function stopPermanently(cell: Cell, exit: Exit, done?: (exit: Exit) => void): void {
  if ((cell.flags & ended) !== 0) {
    done?.(cell.extrasIfAny?.exit ?? exit)
    return
  }
  if (done !== undefined) whenEnded(cell, done)
  if (cell.isStopOrdered) return
  if (exit !== STOPPED || cell.extrasIfAny !== undefined) cell.extras.exit = exit
  cell.flags = (cell.flags | closed | stopOrdered) & ~suspended
  // A halt in progress checks `stopOrdered` when it completes.
  if ((cell.flags & halting) !== 0) return
  if ((cell.flags & down) !== 0) {
    halt(cell, exit, (how) => finish(cell, how))
    return
  }
  if (isIdle(cell) || (isStarting(cell) && cell.spec.shutdownMs === Infinity)) {
    endIncarnation(cell)
    return
  }
  startShutdown(cell)
  cell.wake()
}

/** Whether a stop would run none of the actor's code. */
export function hasNothingToFinish(cell: Cell): boolean {
  return isIdle(cell) && canHaltSynchronously(cell)
}

function isIdle(cell: Cell): boolean {
  const isRunning = (cell.flags & (busy | resourcesClosed)) !== 0 || cell.host.current?.to === cell
  return !isRunning && cell.mailbox.isEmpty && cell.signals === undefined
}

function isStarting(cell: Cell): boolean {
  return (cell.flags & starting) !== 0
}

/** Ends the incarnation of a closed cell with a drained mailbox. */
export function endIncarnation(cell: Cell): void {
  endBy(cell, cell.extrasIfAny?.exit ?? STOPPED)
}

/** Kills the incarnation, if any, once the running actor code returns. The restart type decides what follows. */
export function kill(cell: Cell): void {
  if ((cell.flags & (ended | killPending)) !== 0) return
  // Blocks further messages until then.
  cell.flags |= killPending
  afterActorCode(cell.host, () => {
    cell.flags &= ~killPending
    killNow(cell)
  })
}

function killNow(cell: Cell): void {
  const underWay = cell.extrasIfAny?.halt
  if (underWay !== undefined) {
    underWay.cut()
    return
  }
  if (awaitsRemoteParent(cell)) return finish(cell, cell.extras.exit ?? KILLED)
  if ((cell.flags & ended) !== 0 || ((cell.flags & down) !== 0 && !cell.isStopOrdered)) return
  // Set `down` first: killing one child could otherwise unblock a restart of its siblings.
  cell.flags |= down
  abandon(cell)
  for (const child of cell.children().toReversed()) killPermanently(child)
  endBy(cell, KILLED)
}

/** Whether this is a halted remote child. If its parent gives it up, it terminates with the exit of that halt. */
export function awaitsRemoteParent({ flags }: Cell): boolean {
  return (flags & (remotelySupervised | down | halting | ended)) === (remotelySupervised | down)
}

/** Kills a subtree immediately, without hooks or restarts. */
export function killPermanently(cell: Cell): void {
  if ((cell.flags & ended) !== 0) return
  cell.flags |= stopOrdered
  killNow(cell)
}

/** Kills a subtree that has exceeded its shutdown timeout. */
export function killOverdue(cell: Cell): void {
  logSkippedHooks(cell)
  killPermanently(cell)
}

function endBy(cell: Cell, exit: Exit): void {
  if (canHaltSynchronously(cell)) {
    cell.flags |= down
    clearIncarnation(cell)
    settleEnd(cell, exit)
  } else haltAndSettle(cell, exit)
}

// A separate function, so the fast path does not allocate a closure context.
function haltAndSettle(cell: Cell, exit: Exit): void {
  halt(cell, exit, (how) => settleEnd(cell, how))
}

function settleEnd(cell: Cell, exit: Exit): void {
  if ((cell.flags & ended) !== 0) return
  if (cell.extrasIfAny !== undefined) cell.extras.exit = exit
  if (cell.isStopOrdered) finish(cell, exit)
  else cell.host.supervision.ended(cell, exit)
}

function startShutdown(cell: Cell): void {
  const { host, spec } = cell
  if (spec.shutdownMs === Infinity) return
  const deadline = new Deadline(() => killOverdue(cell))
  cell.extras.killDueMs = host.clock.now() + spec.shutdownMs
  host.timers.add(deadline, cell.extras.killDueMs)
  whenEnded(cell, () => host.timers.remove(deadline))
}

/**
 * Removes a cell: drains its mailbox to dead letters, frees its name, then notifies watchers.
 * @param kind the lifecycle event to emit
 */
export function finish(cell: Cell, exit: Exit, kind: EventKind = endKind(exit)): void {
  if ((cell.flags & ended) !== 0) return
  const { host, parent } = cell
  cell.flags |= ended | closed | down
  if (exit.cause !== 'stopped' || cell.extrasIfAny !== undefined) cell.extras.exit = exit
  cancelNextStart(cell)
  drainToDeadLetters(cell, exit)
  parent?.unlink(cell)
  if (cell.hasName) {
    host.registry.delete(cell.path)
    cell.retainRef()
  }
  const { totals } = host
  // The guardian is not counted as an actor.
  if (parent !== undefined) totals.actors--
  totals.accepted += cell.accepted
  totals.handled += cell.handled
  totals.onTransfer?.(cell, -1)
  if (cell.extrasIfAny?.deadIfAny !== undefined)
    for (const count of cell.extras.dead.values()) totals.deadInCells += count
  if (parent?.parent !== undefined) addChildTally(parent, cell)
  host.events.emit(kind, cell, exit)
  notifyWatchers(cell, exit)
  if (parent !== undefined) host.supervision.childRemoved(parent, cell, exit)
  if (parent?.parent === undefined) for (const listener of host.rootExitListeners) listener(cell)
  const listeners = cell.extrasIfAny?.whenEnded
  if (listeners !== undefined) {
    cell.extras.whenEnded = undefined
    for (const onExit of listeners) onExit(exit)
  }
  if ((cell.flags & (paused | quiescePending)) !== 0) host.quiescence?.stateChanged(cell)
}

function endKind({ cause }: Exit): EventKind {
  return cause === 'killed' ? 'killed' : 'stopped'
}

/** Cancels a scheduled restart. */
export function cancelNextStart(cell: Cell): void {
  const extras = cell.extrasIfAny
  if (extras?.nextStart === undefined) return
  cell.host.timers.remove(extras.nextStart)
  extras.nextStart = undefined
  extras.nextStartMs = undefined
}

function rejectOffers(cell: Cell, reason: DeadReason): void {
  refuseOffers(cell, () => deadLetterFault({ to: cell, name: 'offer' }, reason))
}

function drainToDeadLetters(cell: Cell, exit: Exit): void {
  const reason: DeadReason =
    exit.cause === 'killed' ? 'actor-killed' : exit.cause === 'failed' ? 'actor-failed' : 'actor-stopped'
  for (let mail = cell.mailbox.shift(); mail !== undefined; mail = cell.mailbox.shift())
    drop(cell, mail, reason)
  if (cell.extrasIfAny?.offers !== undefined) rejectOffers(cell, reason)
}
