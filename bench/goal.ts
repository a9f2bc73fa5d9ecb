// Performance goals and their evaluation.
import type { Peer } from './workload.ts'

/** Bounds that must all hold; docs/benchmarks.md says where they come from. */
export interface Goal {
  readonly min?: number
  readonly max?: number
  /** Lower bounds, as multiples of a baseline in the same run. */
  readonly minOf?: Shares
  /** Upper bounds, as multiples of a baseline in the same run. */
  readonly maxOf?: Shares
}

type Rival = Exclude<Peer, 'troupe'>
type Shares = Readonly<Partial<Record<Rival, number>>>

/** Results by peer. */
export type Values = Readonly<Partial<Record<Peer, number>>>

export interface Verdict {
  readonly isMet: boolean
  /** The worst miss, as a fraction of its bound; 0 if all bounds hold. */
  readonly missedBy: number
}

/** Ignores relative bounds whose baseline did not run. */
export function judge(goal: Goal, value: number, values: Values): Verdict {
  const missed = [0]
  for (const min of bounds(goal.min, goal.minOf, values)) missed.push(1 - value / min)
  for (const max of bounds(goal.max, goal.maxOf, values)) missed.push(value / max - 1)
  const missedBy = Math.max(...missed)
  return { isMet: missedBy === 0, missedBy }
}

/** The primary baseline of a goal. */
export function rivalOf({ minOf, maxOf }: Goal): Rival {
  const [rival] = sharesIn({ ...minOf, ...maxOf })
  return rival?.[0] ?? 'limit'
}

export function sharesIn(shares: Shares = {}): (readonly [rival: Rival, share: number])[] {
  // The keys are always baselines.
  return Object.entries(shares) as [Rival, number][]
}

function bounds(own: number | undefined, shares: Shares | undefined, values: Values): number[] {
  const found = own === undefined ? [] : [own]
  for (const [rival, share] of sharesIn(shares)) {
    const value = values[rival]
    if (value !== undefined) found.push(value * share)
  }
  return found
}
