// Decides whether an actor's running handler hangs, and ends it.
import { Fault } from '../../../runtime/faults/fault.ts'
import { HandlerEnded } from '../../../runtime/handlers/failure-kind.ts'
import { kill } from '../../../runtime/lifecycle/termination.ts'
import { timeoutMsDefault } from '../../../runtime/protocol/ask-timeout.ts'
import type { Cell } from '../../../runtime/cell/cell.ts'
import type { HungItem, StuckRequest } from '../../../runtime/contracts/stuck.ts'

/** How long a handler or a step may run without progress before it is listed as hung, unless its definition has `stuckMs`. */
export const hungMsDefault = 30_000

/** @param purpose to `list` it for an operator or, in a rollback, to stop waiting for it in a `handoff`, or to `kill` it */
export function isHung(cell: Cell, purpose: 'list' | 'handoff' | 'kill'): boolean {
  const { host, definition, current, progressMs = Infinity } = cell
  const isIdleFor = (ms: number): boolean => host.clock.now() - progressMs >= (definition.spec.stuckMs ?? ms)
  switch (purpose) {
    case 'list':
      return isWaiting(cell) && isIdleFor(hungMsDefault)
    case 'handoff':
      return isInHandler(cell) && current?.origin?.isAsk === true && !current.origin.wanted
    case 'kill':
      return survivesKill(cell) && hasExpiredAsk(cell) && isIdleFor(timeoutMsDefault / 2)
  }
}

/** A refusal ends stored work, and an error leaves it to be retried. Only a restart stops an actor's code from going on. */
export function endHung(cell: Cell, action: StuckRequest['action'] | 'kill'): void {
  if (action === 'kill') return kill(cell)
  const refusal = endedByOperator(cell, cell.current?.name)
  const isRefused = action === 'discard' && cell.definition.isAtomic
  cell.failHandler?.(isRefused ? refusal : new HandlerEnded(refusal))
}

/** What `endHung` would lose. The sender of an ask gets the error, and stored work is tried again. */
export function lossesOf({ current, definition }: Cell): NonNullable<HungItem['loses']> {
  const isKept =
    current?.origin?.receipt !== undefined || (current?.origin?.isAsk === true && current.origin.wanted)
  return [...(isKept ? [] : ['message' as const]), ...(definition.isDurable ? [] : ['state' as const])]
}

export function isWaiting(cell: Cell): boolean {
  return isInHandler(cell) && cell.failHandler !== undefined
}

export function hasExpiredAsk({ current, host }: Cell): boolean {
  const origin = current?.origin
  return origin?.isAsk === true && (!origin.wanted || (origin.dueMs ?? Infinity) < host.clock.now())
}

export function endedByOperator({ path }: Cell, handler: string | undefined): Fault {
  return new Fault('command-cancelled', `An operator has ended the hung handler "${handler}" of "${path}"`, {
    hint: 'Its changes are undone, but not its calls to other services.',
  })
}

/** A stream does not count: it lasts for as long as its reader wants, and its ask ends with each batch. */
function isInHandler({ isBusy, current }: Cell): boolean {
  return isBusy && current?.call?.window === undefined
}

/** Whether a kill discards no state that a rollback would keep. */
function survivesKill(cell: Cell): boolean {
  const { host, definition, spec, childCount } = cell
  const isRebuilt = definition.spec.isDisposable === true || (definition.isDurable && childCount === 0)
  return host.isEntity(cell) || (spec.restart !== 'temporary' && isRebuilt)
}
