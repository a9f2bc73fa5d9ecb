// Timeout and cancellation helpers for promises.
import { Fault } from '../faults/fault.ts'
import type { CancelSignal } from '../contracts/cancel-signal.ts'
import type { Timers } from '../contracts/clock.ts'

/** Returned on timeout. */
export const expired: unique symbol = Symbol('expired')

/**
 * Waits for a promise for at most `ms`.
 * @returns the result, or `expired`
 * @throws {Fault} `command-cancelled` the signal was aborted first
 */
export async function within<T>(
  timers: Timers,
  wait: { readonly ms: number; readonly signal?: AbortSignal },
  promise: Promise<T>,
): Promise<T | typeof expired> {
  const { promise: over, resolve } = Promise.withResolvers<typeof expired>()
  const alarm = timers.alarm(timers.now() + wait.ms, () => resolve(expired))
  try {
    const first = Promise.race([promise, over])
    return await (wait.signal === undefined ? first : unlessAborted(wait.signal, first))
  } finally {
    alarm.cancel()
  }
}

/**
 * Waits for a call to another thread, on the runtime's timer queue.
 * @throws {Fault} `thread-silent` on timeout
 */
export async function withTimeout<T>(
  host: { readonly timers: Timers },
  ms: number,
  call: Promise<T>,
): Promise<T> {
  const result = await within(host.timers, { ms }, call)
  if (result !== expired) return result
  throw new Fault('thread-silent', `Cannot call another thread: timed out after ${ms} ms`, {
    hint: 'Run "threads" to check whether it is blocked.',
    outcome: 'unknown',
  })
}

/**
 * Waits for a promise unless the signal aborts first.
 * @throws {Fault} `command-cancelled`, or that of `faultOf`
 */
export async function unlessAborted<T>(
  signal: CancelSignal,
  promise: Promise<T>,
  faultOf: () => Fault = cancelledFault,
): Promise<T> {
  const { promise: cancelled, reject } = Promise.withResolvers<never>()
  const cancel = (): void => reject(faultOf())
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
