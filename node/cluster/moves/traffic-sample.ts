// Samples the rates of messages sent to remote roots and handled by local ones.
import { pause } from '../../../runtime/time/pause.ts'
import { ratesOf } from '../../hosting/thread-placement/root-rates.ts'
import type { ThreadCoordinator } from '../../hosting/thread-coordinator.ts'
import type { Rates, TrafficSample } from '../../../runtime/cluster/placement/affinity-plan.ts'
import type { ThreadLoadSample } from '../../hosting/thread-placement/root-rates.ts'

/** Maximum sampling period. */
export const trafficSampleMsMax = 60_000
/** Only the busiest roots above a minimum rate (messages per second) are reported. */
export const trafficRootsMax = 10_000
const trafficRateMin = 10

/** Walks all actors twice. @param overMs the sampling period */
export async function sampleTraffic(coordinator: ThreadCoordinator, overMs: number): Promise<TrafficSample> {
  const before = await readCounters(coordinator)
  await pause(coordinator.rootHost.endpoint.runtime.host.timers, overMs)
  const after = await readCounters(coordinator)
  const handled = ratesOf(before, after).map(({ path, rate }) => [path, rate] as const)
  return { sent: busiest(sentBetween(before, after)), handled: busiest(handled) }
}

function readCounters(coordinator: ThreadCoordinator): Promise<ThreadLoadSample[]> {
  const threads = [
    { slot: 0, id: 0 },
    ...coordinator.workerPool.serving.map(({ slot, id }) => ({ slot, id })),
  ]
  return Promise.all(
    threads.map(async ({ slot, id }) => ({ slot, id, data: await coordinator.call(id, 'shares', null) })),
  )
}

/** All remote traffic passes through the main thread, so only its counters are needed. */
function sentBetween([before]: readonly ThreadLoadSample[], [after]: readonly ThreadLoadSample[]): Rates {
  if (before === undefined || after === undefined) return []
  const elapsedMs = Math.max(1, after.data.nowMs - before.data.nowMs)
  const first = new Map(before.data.sent)
  return after.data.sent.map(([rootPath, count]) => [
    rootPath,
    ((count - (first.get(rootPath) ?? 0)) * 1_000) / elapsedMs,
  ])
}

function busiest(rates: Rates): Rates {
  return rates
    .filter(([, rate]) => rate >= trafficRateMin)
    .toSorted(([, a], [, b]) => b - a)
    .slice(0, trafficRootsMax)
}
