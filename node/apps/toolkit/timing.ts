// Periodic work, timeouts and retries for code that runs outside actors.
import { addAbortListener } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { Fault } from '../../../runtime/fault.ts'
import { timeoutOf } from '../../../runtime/messaging/ask.ts'
import { retryOn } from '../../../runtime/messaging/retry.ts'
import { SystemClock } from '../../platform/system-clock.ts'
import type { Alarm, Clock } from '../../../runtime/contracts/clock.ts'
import type { Log, RetryOptions } from '../../../runtime/actor.ts'

/** The `retry` option of an ask, for any idempotent request. @throws {Fault} a permanent fault · `service-unavailable` */
export function withRetry<T>(request: () => Promise<T>, options: RetryOptions = {}): Promise<T> {
  return retryOn(new SystemClock(), request, options)
}

/**
 * Rejects as soon as the time is over or `signal` aborts, even if `work` ignores the signal that it is given.
 * @throws {Fault} `work-expired` `timeout-invalid`, or the reason of `signal`
 */
export async function withTimeout<T>(
  timeoutMs: number,
  work: (signal: AbortSignal) => T | Promise<T>,
  signal?: AbortSignal,
): Promise<T> {
  signal?.throwIfAborted()
  const controller = new AbortController()
  const aborted = Promise.withResolvers<never>()
  const abort = (reason: unknown): void => {
    aborted.reject(reason)
    controller.abort(reason)
  }
  const expire = (): void =>
    abort(
      new Fault('work-expired', `Timed out after ${timeoutMs} ms`, {
        hint: 'Check whether it took effect before repeating it.',
        outcome: 'unknown',
      }),
    )
  using cleanup = new DisposableStack()
  cleanup.use(setTimeout(expire, timeoutOf({ timeoutMs })))
  if (signal !== undefined) cleanup.use(addAbortListener(signal, () => abort(signal.reason)))
  return await Promise.race([aborted.promise, work(controller.signal)])
}

/** Implements `app.every`. */
export async function repeat(
  { log, signal }: { readonly log: Log; readonly signal: AbortSignal },
  intervalMs: number,
  what: string,
  work: () => unknown,
): Promise<void> {
  let lastProblem = ''
  while (!signal.aborted) {
    try {
      await sleep(intervalMs, undefined, { signal, ref: false })
      await work()
      lastProblem = ''
    } catch (error) {
      const problem = error instanceof Error ? error.message : String(error)
      if (problem !== lastProblem && !signal.aborted)
        log.warn(`Cannot ${what}, retrying: ${problem}${Fault.is(error) ? `. ${error.hint}` : ''}`)
      lastProblem = problem
    }
  }
}

/** An alarm that does not keep the process alive. */
export function backgroundAlarm(clock: Clock, delayMs: number, run: () => void): Alarm {
  if (!(clock instanceof SystemClock)) return clock.alarm(clock.now() + delayMs, run)
  const timer = setTimeout(run, delayMs).unref()
  return { cancel: () => clearTimeout(timer) }
}
