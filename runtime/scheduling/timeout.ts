// Timeout and cancellation helpers for promises.
import { Fault } from '../fault.ts'
import type { CancelSignal } from '../contracts/cancel-signal.ts'
import type { Clock } from '../contracts/clock.ts'

/** Returned on timeout. */
export const expired: unique symbol = Symbol('expired')

/**
 * Waits for a promise for at most `ms`.
 * @returns what the promise brought, or `expired`
 * @throws {Fault} `command-cancelled` the signal was aborted first
 */
export async function within<T>(
  clock: Clock,
  wait: { readonly ms: number; readonly signal: AbortSignal },
  promise: Promise<T>,
): Promise<T | typeof expired> {
  const { promise: over, resolve } = Promise.withResolvers<typeof expired>()
  const alarm = clock.alarm(clock.now() + wait.ms, () => resolve(expired))
  try {
    return await unlessAborted(wait.signal, Promise.race([promise, over]))
  } finally {
    alarm.cancel()
  }
}

/**
 * Waits for a promise unless the signal aborts first.
 * @throws {Fault} `command-cancelled`
 */
export async function unlessAborted<T>(signal: CancelSignal, promise: Promise<T>): Promise<T> {
  const { promise: cancelled, reject } = Promise.withResolvers<never>()
  const cancel = (): void => reject(cancelledFault())
  if (signal.aborted) cancel()
  signal.addEventListener('abort', cancel, { once: true })
  try {
    return await Promise.race([promise, cancelled])
  } finally {
    signal.removeEventListener('abort', cancel)
  }
}

export function cancelledFault(): Fault {
  return new Fault('command-cancelled', 'Cannot finish the command: it was cancelled', {
    hint: 'Work that had already started continues; check with "info" or "why".',
    outcome: 'unknown',
  })
}
