// Waits for a running service to fail in a way that only a restart repairs, and stops it.
import { setTimeout as sleep } from 'node:timers/promises'
import { healthReport } from '../server/http/routes/health-routes.ts'
import type { Fault } from '../../runtime/faults/fault.ts'
import type { Service } from './service-options.ts'

/** How long a failed service may take to stop before its process exits anyway. */
export const failedStopMsMax = 15_000
const pollMs = 500

/** Resolves with the cause, or with undefined once `until` resolves. */
export async function serviceFailure({ node }: Service, until: Promise<unknown>): Promise<Fault | undefined> {
  const failed = Promise.withResolvers<Fault | undefined>()
  const timer = setInterval(() => {
    const { status, fault } = healthReport(node)
    if (status === 'failed') failed.resolve(fault)
  }, pollMs)
  try {
    return await Promise.race([failed.promise, until.then(() => undefined)])
  } finally {
    clearInterval(timer)
  }
}

/** @returns whether it stopped cleanly and in time */
export function stopFailed(service: Service): Promise<boolean> {
  const stopped = service.stop().then(
    () => true,
    () => false,
  )
  return Promise.race([stopped, sleep(failedStopMsMax, false, { ref: false })])
}
