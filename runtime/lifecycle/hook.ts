// Runs lifecycle hooks, and defers termination while actor code is on the stack.
import { contextMessage, outOfContext } from '../context.ts'
import type { Host } from '../cell.ts'

/** Runs the synchronous part of a hook. */
export function runHook<T>(host: Host, run: () => T): T {
  host.hooks++
  try {
    return withoutMessageContext(host, run)
  } finally {
    host.hooks--
  }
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
