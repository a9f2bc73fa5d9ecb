// Restart strategies: selects the siblings that restart with a child.
import type { RestartType, Strategy } from '../runtime/definitions/supervision.ts'

/** Every strategy, for validation and for the console's completion. */
export const strategies: readonly Strategy[] = ['one-for-one', 'one-for-all', 'rest-for-one']

/** `alive` is false during backoff. */
export interface Sibling {
  readonly restart: RestartType
  readonly alive: boolean
}

/** A plan in indices of the sibling list: first halt, then drop, then begin, each list in its order. */
export interface Affected {
  /** To be stopped, last started first; never the failed one, never one that is down already. */
  readonly halt: number[]
  /** To be started again in start order; always with the failed one. */
  readonly begin: number[]
  /** Temporary siblings, removed once halted. */
  readonly drop: number[]
}

/**
 * Plans a restart following Erlang/OTP's `strategy`. Every affected sibling is restarted or dropped.
 *
 * As in OTP, a sibling in backoff starts with the group instead of waiting. Unlike OTP, a terminated child is no
 * longer a sibling and does not return. The failed child always restarts, because the caller has already decided
 * that. One-for-one never reads `siblings`.
 * @param siblings all children in start order, the failed one included
 * @param failed index of the failed child in `siblings`
 */
export function affected(strategy: Strategy, siblings: readonly Sibling[], failed: number): Affected {
  switch (strategy) {
    case 'one-for-one':
      return { halt: [], begin: [failed], drop: [] }
    case 'one-for-all':
      return affectedFrom(0, siblings, failed)
    case 'rest-for-one':
      return affectedFrom(failed, siblings, failed)
  }
}

function affectedFrom(first: number, siblings: readonly Sibling[], failed: number): Affected {
  const plan: Affected = { halt: [], begin: [], drop: [] }
  for (let index = first; index < siblings.length; index++) place(plan, siblings[index], index, failed)
  plan.halt.reverse()
  return plan
}

function place(plan: Affected, sibling: Sibling | undefined, index: number, failed: number): void {
  if (index === failed) {
    plan.begin.push(index)
    return
  }
  if (sibling === undefined) return
  if (sibling.alive) plan.halt.push(index)
  if (sibling.restart === 'temporary') plan.drop.push(index)
  else plan.begin.push(index)
}
