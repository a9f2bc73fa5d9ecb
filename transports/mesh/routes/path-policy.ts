// Pure decisions about paths: what a path costs and when another one is worth a switch.
import { backoffMs } from '../../../runtime/time/backoff.ts'
import type { PeerId } from '../../../runtime/contracts/transport.ts'

/** Relays on one path. */
export const pathRelaysMax = 8
/** Cost of a path on which every probe is lost: roughly what TCP's retransmissions add to a round trip. */
const lossCostMs = 400
/** Cost of each relay, so that the shorter of two equally fast paths wins. */
export const relayCostMs = 2
/** A working path is left only for one that costs less than half as much, minus this margin. */
export const switchMarginMs = 50
const returnMarginMs = 20
/** How long a path must stay better before a connection switches to it. */
export const switchHoldMsMin = 3_000
/** The wait before returning to a shorter path doubles with each recent failure, up to this. */
export const switchHoldMsMax = 60_000

/** The relays between two nodes, in order. Empty for the direct link. */
export type Via = readonly PeerId[]

export interface Path {
  readonly via: Via
  readonly costMs: number
}

export function costMsOf(rttMs: number, loss: number): number {
  return rttMs + loss * lossCostMs
}

export function isSamePath(one: Via, other: Via): boolean {
  return one.length === other.length && one.every((peer, index) => peer === other[index])
}

/** A connection names its whole path and every relay checks it, so stale information cannot cause a loop. */
export function isSimplePath(nodes: readonly PeerId[]): boolean {
  return nodes.length >= 2 && nodes.length <= pathRelaysMax + 2 && new Set(nodes).size === nodes.length
}

export function cheapest(paths: readonly Path[]): Path | undefined {
  return paths.toSorted((a, b) => a.costMs - b.costMs)[0]
}

/**
 * The path to switch to from a working one, if any. With steady costs, a connection never switches back: it leaves S
 * for a longer path L if S > 2L + 50, and returns only if S ≤ 1.5L + 20.
 */
export function betterPath(current: Path, candidates: readonly Path[]): Path | undefined {
  const others = candidates.filter(({ via }) => !isSamePath(via, current.via))
  const shorter = others.filter(
    ({ via, costMs }) => via.length < current.via.length && costMs <= 1.5 * current.costMs + returnMarginMs,
  )
  const fewest = Math.min(...shorter.map(({ via }) => via.length))
  return (
    cheapest(shorter.filter(({ via }) => via.length === fewest)) ??
    cheapest(others.filter(({ costMs }) => current.costMs > 2 * costMs + switchMarginMs))
  )
}

/** @param failures how often the connection recently had to take a longer path */
export function returnHoldMs(failures: number): number {
  return backoffMs(switchHoldMsMin, Math.max(0, failures - 1), switchHoldMsMax)
}
