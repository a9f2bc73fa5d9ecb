// Computes CPU and message rates per root from two load samples.
import type { BalanceRoot, TrafficRate } from './load-model.ts'
import type { RootLoad, ThreadLoad } from './root-load.ts'

export interface ThreadLoadSample {
  readonly slot: number
  readonly id: number
  readonly data: ThreadLoad
}

/** Rates of the roots that were on the same thread in both samples. */
export function ratesOf(
  before: readonly ThreadLoadSample[],
  after: readonly ThreadLoadSample[],
): BalanceRoot[] {
  return after.flatMap(({ id, slot, data }) => {
    const earlier = before.find((part) => part.id === id)?.data
    if (earlier === undefined) return []
    const elapsedMs = Math.max(1, data.nowMs - earlier.nowMs)
    const first = new Map<string, RootLoad>(earlier.roots.map((root) => [root.path, root]))
    return data.roots.flatMap(({ path, cpuMs, handled, moves }) => {
      const was = first.get(path)
      if (was === undefined || handled < was.handled) return []
      const cpuShare = Math.max(0, cpuMs - was.cpuMs) / elapsedMs
      return [{ path, slot, cpuShare, rate: ((handled - was.handled) * 1_000) / elapsedMs, moves }]
    })
  })
}

/**
 * Estimates traffic. Routes count messages per sending thread, not per actor, so each thread is modelled as one
 * caller. The rest of a root's messages are attributed to its own thread.
 */
export function trafficRatesOf({
  before,
  after,
  roots,
}: {
  readonly before: readonly ThreadLoadSample[]
  readonly after: readonly ThreadLoadSample[]
  readonly roots: readonly BalanceRoot[]
}): TrafficRate[] {
  const remote = after.flatMap(({ id, slot, data }): TrafficRate[] => {
    const earlier = before.find((part) => part.id === id)?.data
    const elapsedMs = Math.max(1, data.nowMs - (earlier?.nowMs ?? data.nowMs))
    const first = new Map(earlier?.sent)
    return data.sent.flatMap(([rootPath, sent]) => {
      const more = sent - (first.get(rootPath) ?? 0)
      return more > 0 ? [{ a: callerIn(slot), b: rootPath, rate: (more * 1_000) / elapsedMs }] : []
    })
  })
  const remoteRate = new Map<string, number>()
  for (const { b, rate } of remote) remoteRate.set(b, (remoteRate.get(b) ?? 0) + rate)
  const local = roots.flatMap(({ path, slot, rate }) => {
    const left = rate - (remoteRate.get(path) ?? 0)
    return left > 0 ? [{ a: callerIn(slot), b: path, rate: left }] : []
  })
  return [...remote, ...local]
}

/** Pseudo-path for all senders on a thread. Real paths contain no spaces. */
export function callerIn(slot: number): string {
  return `thread ${slot}`
}
