// The public API for running a workload on simulated clusters over a range of seeds.
import { generatePlan } from './plan.ts'
import { FailedSeed } from './failed-seed.ts'
import { selectFaults, shrinkRun } from './shrink.ts'
import { runSimulation } from './simulation.ts'
import { SystemClock } from '../../node/platform/system/system-clock.ts'
import { writeHistory } from './history-file.ts'
import type { Outcome } from './simulation.ts'
import type { Plan, PlanOptions } from './plan.ts'
import type { Story } from './workloads/story.ts'

/** Real-time budget for shrinking. */
const shrinkMsDefault = 10_000

export interface SimulateOptions extends PlanOptions {
  /** Number of runs. Default 10. */
  readonly seeds?: number
  /** The first seed. Default 1. */
  readonly from?: number
  /** 1-based numbers of the faults to inject. Default: all. */
  readonly only?: readonly number[]
  /**
   * Real-time budget in milliseconds for shrinking the first failing seed; a run in progress is completed. Default
   * 10,000; 0 disables shrinking.
   */
  readonly shrinkMs?: number
  /** Folder for the histories of failing seeds, such as `seed-6.ndjson`. Default: not written. */
  readonly folder?: string
}

export interface Simulated {
  /** All violations, each prefixed with its seed. */
  readonly flaws: readonly string[]
  /** The required faults, history and replay call of each failing seed. */
  readonly failures: readonly FailedSeed[]
  /** The failures as text; empty on success, for use in an assertion. */
  readonly report: string
  /** The log and checker results of each run. */
  readonly outcomes: readonly Outcome[]
}

/**
 * Runs a story on clusters of production code, in one thread on virtual time, while nodes are killed, frozen and
 * partitioned. After the faults heal, the cluster must recover and the story's `check` must pass. Runs are
 * deterministic per seed.
 * @param story makes a new one for each run
 * @example
 * const { report } = await simulate(() => new Deposits(), { seeds: 20 })
 * expect(report).toBe('')
 */
export async function simulate(story: () => Story, options: SimulateOptions = {}): Promise<Simulated> {
  const { seeds = 10, from = 1, only, shrinkMs = shrinkMsDefault, folder, ...overrides } = options
  const clock = new SystemClock()
  const play = (plan: Plan): Promise<Outcome> => runSimulation(plan, story())
  const outcomes: Outcome[] = []
  const failures: FailedSeed[] = []
  // Runs must be sequential to stay deterministic.
  for (let seed = from; seed < from + seeds; seed++) {
    const drawn = generatePlan(seed, { losesJournal: false, hasOutages: false, ...overrides })
    const outcome = await play(selectFaults(drawn, only))
    outcomes.push(outcome)
    if (outcome.flaws.length === 0) continue
    const endMs = failures.length === 0 ? clock.now() + shrinkMs : 0
    let isCutShort = false
    const least = await shrinkRun(outcome, play, () => (isCutShort = clock.now() >= endMs))
    const file = folder === undefined ? undefined : writeHistory(least, folder)
    failures.push(new FailedSeed({ drawn, least, isCutShort }, overrides, file))
  }
  const flaws = outcomes.flatMap((outcome) =>
    outcome.flaws.map((violation) => `seed ${outcome.plan.seed}: ${violation}`),
  )
  return { flaws, failures, report: failures.join('\n'), outcomes }
}
