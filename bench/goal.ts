// Performance goals and their evaluation.
import type { Peer } from './workload.ts'

/** Bounds that must all hold. */
export interface Goal {
  readonly min?: number
  readonly max?: number
  /** Lower bounds, as multiples of a baseline in the same run. */
  readonly minOf?: Shares
  /** Upper bounds, as multiples of a baseline in the same run. */
  readonly maxOf?: Shares
}

type Baseline = Exclude<Peer, 'troupe'>
type Shares = Readonly<Partial<Record<Baseline, number>>>

/** Results by peer. */
export type Values = Readonly<Partial<Record<Peer, number>>>

export interface GoalResult {
  readonly isMet: boolean
  /** The worst miss, as a fraction of its bound; 0 if all bounds hold. */
  readonly missedBy: number
}

/** Ignores relative bounds whose baseline did not run. */
export function evaluateGoal(goal: Goal, value: number, values: Values): GoalResult {
  const missed = [0]
  for (const min of bounds(goal.min, goal.minOf, values)) missed.push(1 - value / min)
  for (const max of bounds(goal.max, goal.maxOf, values)) missed.push(value / max - 1)
  const missedBy = Math.max(...missed)
  return { isMet: missedBy === 0, missedBy }
}

/** The primary baseline of a goal. */
export function baselineOf({ minOf, maxOf }: Goal): Baseline {
  const [baseline] = sharesIn({ ...minOf, ...maxOf })
  return baseline?.[0] ?? 'limit'
}

export function sharesIn(shares: Shares = {}): (readonly [rival: Baseline, share: number])[] {
  // The keys are always baselines.
  return Object.entries(shares) as [Baseline, number][]
}

function bounds(own: number | undefined, shares: Shares | undefined, values: Values): number[] {
  const found = own === undefined ? [] : [own]
  for (const [baseline, share] of sharesIn(shares)) {
    const value = values[baseline]
    if (value !== undefined) found.push(value * share)
  }
  return found
}
