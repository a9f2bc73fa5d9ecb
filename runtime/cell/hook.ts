// Runs lifecycle hooks, and defers termination while actor code is on the stack.
import { contextMessage, outOfContext, withOwner } from './context.ts'
import type { Cell, Host } from './cell.ts'

/** Runs the synchronous part of a hook. */
export function runHook<T>(host: Host, run: () => T): T {
  host.hooks++
  try {
    return withoutMessageContext(host, run)
  } finally {
    host.hooks--
  }
}

/** Like `runHook`, for an actor's code that can run outside its turn. The actor owns the callbacks of that code. */
export function runOwnedHook<T>(cell: Cell, run: () => T): T {
  const { host } = cell
  return runHook(host, () => withOwner(host.ownerOf(cell), run))
}

/** Runs code that the current message does not await, so its asks are not mistaken for a cycle. */
export function withoutMessageContext<T>(host: Host, run: () => T): T {
  const { current } = host
  const isInContext = contextMessage() !== undefined
  if (current === undefined && !isInContext) return run()
  host.current = undefined
  try {
    return isInContext ? outOfContext(run) : run()
  } finally {
    host.current = current
  }
}

/**
 * Runs `act` as soon as no actor code is on the stack. Termination can cascade to the running actor, which would
 * otherwise continue without state and be miscounted.
 */
export function afterActorCode(host: Host, act: () => void): void {
  if (host.current === undefined && host.hooks === 0 && contextMessage() === undefined) act()
  else {
    host.deferred++
    host.clock.soon(() => {
      host.deferred--
      outOfContext(act)
    })
  }
}
