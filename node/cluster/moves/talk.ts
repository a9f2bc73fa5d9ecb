// Samples the rates of messages sent to remote roots and handled by local ones.
import { pause } from '../../threads/within-time.ts'
import { ratesOf } from '../../threads/root-rates.ts'
import type { Fleet } from '../../threads/fleet.ts'
import type { Rates, Talk } from '../../../actors/cluster/placement/near-talkers.ts'
import type { ThreadShares } from '../../threads/root-rates.ts'

/** Maximum sampling period. */
export const talkMsMax = 60_000
/** Only the busiest roots above a minimum rate (messages per second) are reported. */
export const talkRootsMax = 10_000
const talkRateMin = 10

/** Walks all actors twice. @param overMs the sampling period */
export async function talkOf(fleet: Fleet, overMs: number): Promise<Talk> {
  const before = await looks(fleet)
  await pause(fleet.resident.station.runtime.host, overMs)
  const after = await looks(fleet)
  const handled = ratesOf(before, after).map(({ path, rate }) => [path, rate] as const)
  return { sent: loudest(sentBetween(before, after)), handled: loudest(handled) }
}

function looks(fleet: Fleet): Promise<ThreadShares[]> {
  const spots = [{ slot: 0, id: 0 }, ...fleet.crew.serving.map(({ slot, id }) => ({ slot, id }))]
  return Promise.all(
    spots.map(async ({ slot, id }) => ({ slot, id, data: await fleet.call(id, 'shares', null) })),
  )
}

/** All remote traffic passes through the main thread, so only its counters are needed. */
function sentBetween([before]: readonly ThreadShares[], [after]: readonly ThreadShares[]): Rates {
  if (before === undefined || after === undefined) return []
  const elapsedMs = Math.max(1, after.data.nowMs - before.data.nowMs)
  const first = new Map(before.data.sent)
  return after.data.sent.map(([top, count]) => [top, ((count - (first.get(top) ?? 0)) * 1_000) / elapsedMs])
}

function loudest(rates: Rates): Rates {
  return rates
    .filter(([, rate]) => rate >= talkRateMin)
    .toSorted(([, a], [, b]) => b - a)
    .slice(0, talkRootsMax)
}
