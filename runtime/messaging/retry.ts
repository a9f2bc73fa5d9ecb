// Repeats an idempotent request while its receiver restarts, moves or fails over.
import { isRetried } from '../protocol/outage.ts'
import { Fault } from '../faults/fault.ts'
import { pause } from '../time/pause.ts'
import { timeoutOf } from '../protocol/ask-timeout.ts'
import type { RetryOptions } from '../definitions/actor.ts'
import type { Timers } from '../contracts/clock.ts'

/** How long a request is retried through a failover, in milliseconds. */
export const retryMsDefault = 30_000
const retryDelayMs = 200
const backoffFactorMost = 8

/** How long an entity keeps a reply that it has stored only for `retry`, if the retries end within half of this. */
export const briefKeyMsMax = 600_000
/** Ends a `retryKey` whose reply may expire that soon. */
export const briefKeySuffix = '~'

/** What to append to the random key of an ask with these options. */
export function retryKeySuffix(retry: true | RetryOptions, timeoutMs = 0): string {
  const { forMs = retryMsDefault } = retry === true ? {} : retry
  return forMs + timeoutMs <= briefKeyMsMax / 2 ? briefKeySuffix : ''
}

/** @throws {Fault} a permanent fault at once · `service-unavailable` with the last fault as its cause */
export async function retryOn<T>(
  timers: Timers & { wall?(): number },
  request: () => Promise<T>,
  options: RetryOptions,
): Promise<T> {
  const forMs = timeoutOf({ timeoutMs: options.forMs ?? retryMsDefault })
  const deadlineMs = timers.now() + forMs
  // The monotonic clock stops while a laptop sleeps, and the request's key may expire meanwhile.
  const lastWallMs = (timers.wall?.() ?? 0) + forMs + briefKeyMsMax / 4
  for (let refusals = 0; ;) {
    try {
      return await request()
    } catch (error) {
      if (!Fault.is(error) || !isRetried(error)) throw error
      // An overloaded receiver names a random delay, so that its callers do not all return at once.
      const { isOverload, retryAfterMs } = error.details ?? {}
      const delayMs =
        isOverload === true
          ? (Number(retryAfterMs) || retryDelayMs) * Math.min(backoffFactorMost, 2 ** refusals++)
          : retryDelayMs
      const isOver = options.signal?.aborted === true || timers.now() + delayMs > deadlineMs
      if (!isOver) await pause(timers, delayMs)
      if (isOver || (timers.wall?.() ?? 0) > lastWallMs)
        throw new Fault('service-unavailable', error.message, {
          hint: error.hint,
          cause: error,
          ...(isOverload === true && { details: { isOverload } }),
          outcome: 'unknown',
        })
    }
  }
}
