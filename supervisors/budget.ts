// Limits restarts within a sliding window.

/** After Erlang/OTP's `intensity` and `period`. */
export interface BudgetLimits {
  /** Restarts that one period allows, a whole number; 0 allows none. */
  readonly intensity: number
  /** Length of the sliding window, both ends included. */
  readonly periodMs: number
}

/** Three restarts in five seconds cover transient failures; a fourth escalates. */
export const budgetDefaults: BudgetLimits = Object.freeze({ intensity: 3, periodMs: 5_000 })

/** The budget after one restart. */
export interface Spent {
  /** The restarts to remember, oldest first, at most `intensity + 1`; a new list. */
  readonly restartsAt: number[]
  /** True when this restart is one too many and must not happen. */
  readonly exhausted: boolean
}

/**
 * Records a restart. Entries expire only from the oldest end, so a backward clock jump loses none. This is the
 * reference implementation for `RestartWindow`.
 * @param restartsAt earlier restarts, oldest first, by the same clock as `nowMs`
 */
export function spend(restartsAt: readonly number[], nowMs: number, limits: BudgetLimits): Spent {
  const inPeriod = restartsAt.findIndex((atMs) => nowMs <= atMs + limits.periodMs)
  const kept = inPeriod === -1 ? [] : restartsAt.slice(inPeriod)
  kept.push(nowMs)
  const exhausted = kept.length > limits.intensity
  return { restartsAt: exhausted ? kept.slice(-(limits.intensity + 1)) : kept, exhausted }
}
