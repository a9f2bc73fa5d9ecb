// Minimizes a failing fault schedule by removing all, then halves, then quarters, down to single faults.
import type { Outcome } from './simulation.ts'
import type { Plan } from './plan.ts'

/** Maximum runs per search. */
export const shrinkRunsMax = 80

/** @param isOver stops the search early @returns the run with the fewest faults that fails in the same way */
export async function shrinkRun(
  failed: Outcome,
  play: (plan: Plan) => Promise<Outcome>,
  isOver: () => boolean = () => false,
): Promise<Outcome> {
  let least = failed
  await shrinkPlan(failed.plan, async (plan) => {
    if (isOver()) return false
    const outcome = await play(plan)
    if (!outcome.flaws.map(kindOf).includes(kindOf(failed.flaws[0] ?? ''))) return false
    least = outcome
    return true
  })
  return least
}

/** The first words, without those that vary with the faults: paths, numbers, values and the names of nodes and users. */
function kindOf(flaw: string): string {
  const words = flaw.split(/\s+/).filter((word) => /^(C-[A-Z-]+|[A-Za-z]{2,}):?$/.test(word))
  return words.slice(0, words[0]?.startsWith('C-') === true ? 1 : 3).join(' ')
}

/** Zeller's delta debugging. @param fails whether a plan still fails @returns the smallest failing plan found */
export async function shrinkPlan(plan: Plan, fails: (plan: Plan) => Promise<boolean>): Promise<Plan> {
  let { mishaps } = plan
  if (mishaps.length > 1 && (await fails({ ...plan, mishaps: [] }))) mishaps = []
  let runs = 0
  for (let size = Math.ceil(mishaps.length / 2); size >= 1 && runs < shrinkRunsMax;) {
    let hasShrunk = false
    for (let from = 0; from < mishaps.length && runs < shrinkRunsMax;) {
      const fewer = mishaps.toSpliced(from, size)
      runs++
      if (await fails({ ...plan, mishaps: fewer })) {
        mishaps = fewer
        hasShrunk = true
      } else from += size
    }
    if (size === 1 && !hasShrunk) break
    size = size === 1 ? 1 : Math.ceil(size / 2)
  }
  return { ...plan, mishaps }
}

/** @param numbers 1-based numbers of the faults to keep; undefined for all */
export function selectFaults(plan: Plan, numbers: readonly number[] | undefined): Plan {
  if (numbers === undefined) return plan
  return { ...plan, mishaps: plan.mishaps.filter((_, index) => numbers.includes(index + 1)) }
}

/** The fault numbers that `selectFaults` needs to reproduce the smaller plan. */
export function numbersOf(drawn: Plan, smaller: Plan): readonly number[] {
  return smaller.mishaps.map((injected) => drawn.mishaps.indexOf(injected) + 1)
}
