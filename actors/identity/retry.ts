// Retries an idempotent request while its actor restarts or fails over.
import { setTimeout as sleep } from 'node:timers/promises'
import { Fault } from 'troupe'

/** How long a request to the identity store or the ledger is retried. */
const failoverWaitMsMax = 30_000

/** Rejects with `service-unavailable` after 30 s, and at once with a fault that a retry cannot fix. */
export async function retryUnavailable<T>(request: () => Promise<T>, signal?: AbortSignal): Promise<T> {
  const deadlineMs = performance.now() + failoverWaitMsMax
  for (;;) {
    try {
      return await request()
    } catch (error) {
      if (!Fault.is(error) || /^identity-|-(invalid|forbidden|damaged)$/.test(error.code)) throw error
      if (signal?.aborted === true || performance.now() > deadlineMs) {
        throw new Fault('service-unavailable', error.message, {
          hint: error.hint,
          cause: error,
          outcome: 'unknown',
        })
      }
      await sleep(200)
    }
  }
}
