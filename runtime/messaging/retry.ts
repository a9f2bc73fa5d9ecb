// Repeats an idempotent request while its receiver restarts, moves or fails over.
import { mayRetry } from './outage.ts'
import { Fault } from '../fault.ts'
import { pause } from '../scheduling/pause.ts'
import { timeoutOf } from './ask.ts'
import type { RetryOptions } from '../actor.ts'
import type { Timers } from '../contracts/clock.ts'

/** How long a request is retried through a failover, in milliseconds. */
export const retryMsDefault = 30_000
const retryDelayMs = 200

/** @throws {Fault} a permanent fault at once · `service-unavailable` with the last fault as its cause */
export async function retryOn<T>(
  timers: Timers,
  request: () => Promise<T>,
  options: RetryOptions,
): Promise<T> {
  const deadlineMs = timers.now() + timeoutOf({ timeoutMs: options.forMs ?? retryMsDefault })
  for (;;) {
    try {
      return await request()
    } catch (error) {
      if (!Fault.is(error) || !mayRetry(error)) throw error
      if (options.signal?.aborted === true || timers.now() + retryDelayMs > deadlineMs)
        throw new Fault('service-unavailable', error.message, {
          hint: error.hint,
          cause: error,
          outcome: 'unknown',
        })
    }
    await pause(timers, retryDelayMs)
  }
}
