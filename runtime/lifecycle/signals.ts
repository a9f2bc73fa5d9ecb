// Processes `down` and restart signals.
import { runIdleCallback } from './start.ts'
import { busy, committing, signalsBlocked, down, halting } from '../cell/cell-flags.ts'
import { inContextOf, withOwner } from '../cell/context.ts'
import { Envelope } from '../protocol/envelope.ts'
import { Fault } from '../faults/fault.ts'
import { runHook } from '../cell/hook.ts'
import { isThenable, whenSettled } from '../base/thenable.ts'
import type { Cell, Signal } from '../cell/cell.ts'

/** Processes up to `budget` signals and returns the count. */
export function processSignals(cell: Cell, budget: number): number {
  let count = 0
  while (count < budget && cell.signals !== undefined && (cell.flags & signalsBlocked) === 0) {
    const { signals } = cell
    const signal = signals.shift()
    // Termination discards the queue, and a hook may create a new one.
    if (signals.isEmpty && cell.signals === signals) cell.signals = undefined
    if (signal === undefined) break
    count++
    processSignal(cell, signal)
  }
  return count
}

function processSignal(cell: Cell, signal: Signal): void {
  switch (signal.type) {
    case 'restart':
      cell.host.supervision.restart(cell)
      return
    case 'down':
      runDownHook(cell, signal)
  }
}

function runDownHook(cell: Cell, signal: Signal & { type: 'down' }): void {
  const { self, host } = cell
  const hook = cell.definition.spec.down
  if (signal.watched !== undefined) cell.extrasIfAny?.watching?.delete(signal.watched)
  if (hook === undefined || self === undefined || (cell.flags & down) !== 0) return
  let result: unknown
  let isAsync = false
  try {
    const run = (): unknown => hook.call(cell.definition.spec, self, signal.ref, signal.exit)
    result = runHook(host, () => runInActorContext(cell, self, run))
    isAsync = isThenable(result)
  } catch (error) {
    if ((cell.flags & committing) === 0) downFailed(cell, error)
    else awaitDown(cell, awaitCommits(cell, { error }))
    return
  }
  if (!isAsync && (cell.flags & committing) !== 0) {
    awaitDown(cell, awaitCommits(cell))
    return
  }
  // Checked by `isThenable`.
  if (isAsync) awaitDown(cell, result as PromiseLike<unknown>)
}

/** Attributes a hook's sends to its durable actor, and its callbacks to any actor. */
function runInActorContext(cell: Cell, self: unknown, run: () => unknown): unknown {
  if (cell.extrasIfAny?.durable !== undefined)
    return inContextOf(new Envelope(cell, 'down', undefined, undefined, undefined), run, self)
  return withOwner(cell.host.ownerOf(cell), run)
}

/** A hook completes only when its writes are durable. */
async function awaitCommits(cell: Cell, failure?: { readonly error: unknown }): Promise<void> {
  await cell.extrasIfAny?.durable?.settle(failure !== undefined)
  if (failure !== undefined) throw failure.error
}

function awaitDown(cell: Cell, result: PromiseLike<unknown>): void {
  cell.flags |= busy
  cell.busySinceMs = cell.host.scheduler.recordMs
  const { incarnation } = cell
  const settle = (error?: { readonly thrown: unknown }): void => {
    if (cell.incarnation !== incarnation) return
    if ((cell.flags & committing) !== 0 && cell.extrasIfAny?.durable?.fatalFault === undefined) {
      awaitDown(cell, awaitCommits(cell, error === undefined ? undefined : { error: error.thrown }))
      return
    }
    cell.flags &= ~busy
    if (error !== undefined) downFailed(cell, error.thrown)
    if (!runIdleCallback(cell)) cell.wake()
  }
  whenSettled(
    result,
    () => settle(),
    (thrown) => settle({ thrown }),
  )
}

function downFailed(cell: Cell, error: unknown): void {
  const { host } = cell
  const fault = Fault.wrap(error, 'hook-failed', `Cannot run the down hook of "${cell.path}"`)
  const directive = host.supervision.directive(cell, error)
  if ((cell.flags & (down | halting)) !== 0 || directive === 'resume') {
    host.events.emit('hook-failed', cell, fault)
    return
  }
  cell.extras.lastFault = fault
  host.events.emit('failed', cell, fault)
  cell.flags |= down
  host.supervision.failed(cell, fault, directive)
}
