// Decides whether operations fail more often than before. Healing and canaries share this test.
import { hasTrait } from '../../faults/declaration.ts'
import type { Tally } from './accounting.ts'

/** Minimum failures above the baseline's prediction; fewer may be noise. */
const excessFailuresMin = 5
/** A failure rate that is tolerated regardless of the baseline. */
const toleratedFailureRate = 0.01
/** Maximum factor by which the failure rate may grow or the success rate may shrink. */
const rateGrowthMax = 2

/** Whether a fault says that the service did not work. Any other is a refusal, which can be a correct answer. */
export function isErrorCode(code: string): boolean {
  return code === '(other)' || hasTrait({ code }, 'error')
}

/**
 * Whether the failure rate has doubled or the success rate has halved, by more than chance explains.
 * @param chance how likely an unchanged rate may be to pass for a regression
 */
export function isRegression(before: Tally, since: Tally, chance: number): boolean {
  const [was, is] = [failureRate(before), failureRate(since)]
  const [earlier, count] = [before.good + before.failed, since.good + since.failed]
  if (since.failed - was * count < excessFailuresMin) return false
  if (is <= Math.max(toleratedFailureRate, was * rateGrowthMax) && 1 - is >= (1 - was) / rateGrowthMax)
    return false
  // The Chernoff bound, with a sample size that allows for the uncertainty of the earlier rate.
  const divergence = is * Math.log(is / was) + (is === 1 ? 0 : (1 - is) * Math.log((1 - is) / (1 - was)))
  return was === 0 || Math.exp((-divergence * count * earlier) / (count + earlier)) < chance
}

export function failureRate({ good, failed }: Tally): number {
  return failed === 0 ? 0 : failed / (good + failed)
}
