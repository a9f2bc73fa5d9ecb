// Pure policy that decides whether upgraded roots fail more often than before.
import type { Exit } from '../../runtime/exit.ts'
import type { RootTally } from './tallies.ts'
import type { Tally } from '../../runtime/accounting.ts'
import { isAbnormal } from '../../runtime/exit.ts'

/** Minimum failures above the baseline's prediction; fewer may be noise. */
export const surplusMin = 5
/** A failure rate that is tolerated regardless of the baseline. */
export const shareFreeMax = 0.01
/** Maximum factor by which the failure rate may grow or the success rate may shrink. */
export const shareGrowthMax = 2

/** One root that has moved. */
export interface Trial {
  readonly path: string
  /** Undefined if the counters were unavailable. */
  readonly before: RootTally | undefined
  readonly after: RootTally | undefined
  /** Its exit, if it has stopped. */
  readonly exit: Exit | undefined
}

/** Message counters summed over the moved roots of one definition. */
export interface Worse {
  readonly definition: string
  /** From spawn until the move. */
  readonly before: Tally
  readonly since: Tally
}

export interface Verdict {
  /** Roots that restarted, exited abnormally or cannot be found. */
  readonly failing: readonly string[]
  readonly worse: readonly Worse[]
}

/**
 * A single restart fails a root. Failure rates are compared per definition, because per-root samples are too small
 * to avoid false positives among thousands of roots.
 */
export function faring(trials: readonly Trial[]): Verdict {
  const sums = new Map<string, Worse>()
  for (const { before, after } of trials) {
    if (before === undefined || after === undefined || isAnew(before, after)) continue
    const { definition } = after
    const sum = sums.get(definition) ?? { definition, before: none, since: none }
    const since = { good: after.good - before.good, failed: after.failed - before.failed }
    sums.set(definition, {
      definition,
      before: plus(sum.before, before),
      since: plus(sum.since, since),
    })
  }
  return {
    failing: trials.filter(hasFailed).map(({ path }) => path),
    worse: [...sums.values()].filter(isWorse),
  }
}

const none: Tally = { good: 0, failed: 0 }

/** Without a baseline, only an exit or a missing root counts as a failure. */
function hasFailed({ before, after, exit }: Trial): boolean {
  if (exit !== undefined) return isAbnormal(exit)
  if (before === undefined || after === undefined) return after === undefined
  return after.restarts > before.restarts || isAnew(before, after)
}

/** Counters are monotonic, so a decrease means the root was respawned after a thread loss. */
function isAnew(before: Tally, after: Tally): boolean {
  return after.good + after.failed < before.good + before.failed
}

function isWorse({ before, since }: Worse): boolean {
  const was = shareOf(before)
  const is = shareOf(since)
  if (since.failed - was * (since.good + since.failed) < surplusMin) return false
  return is > Math.max(shareFreeMax, was * shareGrowthMax) || 1 - is < (1 - was) / shareGrowthMax
}

export function shareOf({ good, failed }: Tally): number {
  return failed === 0 ? 0 : failed / (good + failed)
}

function plus(a: Tally, b: Tally): Tally {
  return { good: a.good + b.good, failed: a.failed + b.failed }
}
