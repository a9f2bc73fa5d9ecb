// Periodic work, timeouts and retries for code that runs outside actors.
import { AppClock } from '../../platform/app-clock.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { retryOn } from '../../../runtime/messaging/retry.ts'
import { SystemClock } from '../../platform/system/system-clock.ts'
import type { Alarm } from '../../../runtime/contracts/clock.ts'
import type { Log, RetryOptions } from '../../../runtime/definitions/actor.ts'

/** The `retry` option of an ask, for any idempotent request. @throws {Fault} a permanent fault · `service-unavailable` */
export function withRetry<T>(request: () => Promise<T>, options: RetryOptions = {}): Promise<T> {
  return retryOn(new SystemClock(), request, options)
}

/** `app.clock.withTimeout` on the system's clock. @throws {Fault} `work-expired` `timeout-invalid`, or the reason of `signal` */
export function withTimeout<T>(
  timeoutMs: number,
  work: (signal: AbortSignal) => T | Promise<T>,
  signal?: AbortSignal,
): Promise<T> {
  return new AppClock(new SystemClock()).withTimeout(timeoutMs, work, signal)
}

/** Implements `app.every`. */
export function repeat(
  { clock, log, signal }: { readonly clock: AppClock; readonly log: Log; readonly signal: AbortSignal },
  intervalMs: number,
  what: string,
  work: () => unknown,
): void {
  let lastProblem = ''
  let next: Alarm | undefined
  const schedule = (): void => {
    if (!signal.aborted) next = clock.after(intervalMs, () => void run())
  }
  const run = async (): Promise<void> => {
    try {
      await work()
      lastProblem = ''
    } catch (error) {
      const problem = error instanceof Error ? error.message : String(error)
      if (problem !== lastProblem && !signal.aborted)
        log.warn(`Cannot ${what}, retrying: ${problem}${Fault.is(error) ? `. ${error.hint}` : ''}`)
      lastProblem = problem
    }
    schedule()
  }
  signal.addEventListener('abort', () => next?.cancel(), { once: true })
  schedule()
}
