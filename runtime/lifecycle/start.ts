// Starts an incarnation: state factory, `started` hook, then message processing.
import { asOwner } from '../cell/context.ts'
import {
  booting,
  busy,
  closed,
  committing,
  down,
  halting,
  resourcesClosed,
  starting,
  recovering,
  unready,
} from '../cell/cell-flags.ts'
import { Fault } from '../faults/fault.ts'
import { releaseDurableContext } from '../durable/durable-context.ts'
import { recoverActor } from '../durable/recovery.ts'
import { isThenable, whenSettled } from '../base/thenable.ts'
import { runHook } from '../cell/hook.ts'
import { disposeResources, openResources } from '../cell/resources/resources.ts'
import { warnIfUnmovable } from './strict-spawn.ts'
import { continueStarts } from './start-order.ts'
import { abortSignalForDisposal, renewSignal } from '../handlers/activities.ts'
import { isBug } from '../faults/app-faults.ts'
import type { Self } from '../definitions/actor.ts'
import type { Cell, StartCallback } from '../cell/cell.ts'
import type { Directive } from '../definitions/supervision.ts'

/** A failed start goes to the supervisor like any failure, unless `onStarted` handles it. */
export function startIncarnation(cell: Cell, onStarted?: StartCallback): void {
  const { host } = cell
  const { spec } = cell.definition
  cell.incarnation++
  cell.behaviour = cell.definition.on
  cell.flags &= ~(down | closed | committing)
  if ((cell.extrasIfAny?.restarts ?? 0) > 0) cell.flags = (cell.flags | recovering) & ~booting
  else if ((cell.flags & unready) !== 0) cell.flags |= recovering
  // The actor outlives the request that starts it, so its hooks do not inherit that request's context.
  if (cell.definition.isDurable) {
    awaitStart(
      cell,
      asOwner(cell.host.ownerOf(cell), () => recoverActor(cell)),
      onStarted,
    )
    return
  }
  let result: unknown
  let isAsync = false
  host.hooks++
  try {
    cell.state = spec.state?.(...cell.args)
    const self = host.makeSelf(cell)
    cell.self = self
    if (cell.definition.resources.length > 0)
      result = asOwner(cell.host.ownerOf(cell), () => openAndStart(cell, self))
    else if (spec.started !== undefined) result = asOwner(cell.host.ownerOf(cell), () => spec.started?.(self))
    isAsync = isThenable(result)
  } catch (error) {
    host.hooks--
    startFailed(cell, error, onStarted)
    return
  }
  host.hooks--
  // Checked by `isThenable`.
  if (isAsync) awaitStart(cell, result as PromiseLike<unknown>, onStarted)
  else startSucceeded(cell, onStarted)
}

async function openAndStart(cell: Cell, self: Self): Promise<void> {
  await openResources(cell)
  if (cell.self === self) await runHook(cell.host, () => cell.definition.spec.started?.(self))
}

/** Disposes the resources before a move. They are reopened wherever the actor next runs. */
export function closeResources(cell: Cell, dueMs: number): void {
  cell.flags |= resourcesClosed
  abortSignalForDisposal(cell)
  awaitResources(cell, disposeResources(cell, dueMs))
}

export function reopenResources(cell: Cell): void {
  cell.flags &= ~resourcesClosed
  renewSignal(cell)
  const { incarnation } = cell
  const reopen = async (): Promise<void> => {
    // Those of a forgotten room are still open.
    if (cell.extras.resources !== undefined) await disposeResources(cell)
    if (cell.incarnation === incarnation) await openResources(cell)
  }
  awaitResources(cell, asOwner(cell.host.ownerOf(cell), reopen))
}

/** A failure to reopen is supervised like a failed start. */
function awaitResources(cell: Cell, change: Promise<void>): void {
  cell.flags |= busy
  cell.busySinceMs = cell.host.scheduler.recordMs
  const { incarnation } = cell
  const settle = (failure?: { readonly error: unknown }): void => {
    if (cell.incarnation !== incarnation) return
    cell.flags &= ~busy
    if (failure !== undefined) startFailed(cell, failure.error, undefined)
    else if (!runIdleCallback(cell)) cell.wake()
  }
  whenSettled(
    change,
    () => settle(),
    (error) => settle({ error }),
  )
}

function awaitStart(cell: Cell, result: PromiseLike<unknown>, onStarted: StartCallback | undefined): void {
  cell.flags |= busy | starting
  cell.busySinceMs = cell.host.scheduler.recordMs
  const { incarnation } = cell
  cell.extras.onStarted = onStarted
  const settle = (): boolean => {
    if (cell.incarnation !== incarnation) return false
    cell.flags &= ~(busy | starting)
    cell.extras.onStarted = undefined
    return true
  }
  whenSettled(
    result,
    () => {
      if (!settle()) return
      startSucceeded(cell, onStarted)
      runIdleCallback(cell)
    },
    (error) => {
      if (settle()) startFailed(cell, error, onStarted)
    },
  )
}

/** Ends a running async start as if it had thrown. Its own result is ignored. */
export function failStart(cell: Cell, error: unknown): void {
  const { onStarted } = cell.extras
  cell.incarnation++
  cell.flags &= ~(busy | starting)
  cell.extras.onStarted = undefined
  startFailed(cell, error, onStarted)
}

function startSucceeded(cell: Cell, onStarted: StartCallback | undefined): void {
  if (cell.definition.spec.started !== undefined) cell.host.events.emit('started', cell)
  if (cell.host.isStrict && cell.incarnation === 1) warnIfUnmovable(cell)
  cell.flags &= ~(recovering | booting)
  continueStarts(cell)
  cell.wake()
  onStarted?.('begun')
}

function startFailed(cell: Cell, error: unknown, onStarted: StartCallback | undefined): void {
  const { host } = cell
  // The parent may be on another node, where the thrown value itself is not known.
  const details = (cell.flags & booting) !== 0 && isBug(error) ? { isBug: true } : undefined
  const fault = Fault.wrap(error, 'start-failed', `Cannot start "${cell.path}"`, details)
  // A failed start skips the `stopping` hook.
  cell.self = undefined
  releaseDurableContext(cell)
  cell.extras.lastFault = fault
  if ((cell.flags & (down | halting)) !== 0) {
    // The actor is already terminating, so no supervision decision is needed.
    host.events.emit('failed-ending', cell, fault)
    runIdleCallback(cell)
    onStarted?.('abandoned')
    return
  }
  cell.flags |= down
  host.events.emit('failed', cell, fault)
  const directive = afterFailedStart(cell, error, fault)
  if (onStarted?.(fault, directive) !== true) host.supervision.failed(cell, fault, directive)
}

/** A failed start cannot be resumed, and a restart cannot repair a damaged journal or an entity's upgrade. */
function afterFailedStart(cell: Cell, error: unknown, fault: Fault): Directive {
  if (fault.code === 'journal-damaged') return 'stop'
  if (fault.code === 'upgrade-failed' && cell.host.isEntity(cell)) return 'stop'
  const directive = cell.host.supervision.directive(cell, error)
  return directive === 'resume' ? 'restart' : directive
}

/** Continues a halt that was waiting for the running handler or hook. Returns whether there was one. */
export function runIdleCallback(cell: Cell): boolean {
  const waiting = cell.extrasIfAny?.whenIdle
  if (waiting === undefined) return false
  cell.extras.whenIdle = undefined
  waiting()
  return true
}
