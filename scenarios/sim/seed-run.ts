// Runs one seed, saves its history if needed, and shrinks failures.
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { busy, Crowd, usual } from './crowd.ts'
import { drawPlan } from './plan.ts'
import { numbersOf, onlyThese, shrinkRun } from './shrink.ts'
import { runLineText } from '../testing/run-log.ts'
import { runSimulation } from './simulation.ts'
import { writeHistory } from './history-file.ts'
import type { Outcome } from './simulation.ts'
import type { Plan, PlanWishes } from './plan.ts'
import type { SimRequest } from './arguments.ts'

const usualFolder = join(tmpdir(), 'troupe-sim')

export interface SeedWishes extends Partial<
  Pick<SimRequest, 'only' | 'isBusy' | 'isTwice' | 'isFirst' | 'isReplay' | 'folder'>
> {
  /** Plan overrides. */
  readonly wishes?: PlanWishes
}

/** Sent between threads. */
export interface SeedFound extends Omit<Outcome, 'log'> {
  /** The history file, if written. */
  readonly file: string | undefined
}

export async function runSeed(seed: number, of: SeedWishes): Promise<SeedFound> {
  const plan = planOf(seed, of)
  const outcome = await run(plan, of)
  const again = of.isTwice === true ? await run(plan, of) : outcome
  const { log: _, ...found } = outcome
  const flaws = [...outcome.flaws, ...differences(outcome, again)]
  const isKept = of.isReplay === true || (flaws.length > 0 && of.isFirst !== true)
  const file = isKept ? writeHistory(outcome, of.folder ?? usualFolder) : undefined
  return { ...found, flaws, file }
}

/** The minimal fault numbers that still fail; undefined if the only failure was nondeterminism. */
export async function leastMishaps(seed: number, of: SeedWishes): Promise<readonly number[] | undefined> {
  const plan = planOf(seed, of)
  const outcome = await run(plan, of)
  if (outcome.flaws.length === 0) return undefined
  return numbersOf(plan, (await shrinkRun(outcome, (fewer) => run(fewer, of))).plan)
}

function planOf(seed: number, { wishes, only }: SeedWishes): Plan {
  return onlyThese(drawPlan(seed, wishes), only)
}

function run(plan: Plan, { isBusy }: SeedWishes): Promise<Outcome> {
  return runSimulation(plan, new Crowd(isBusy === true ? busy : usual))
}

/** Reports the first differing line. */
function differences(one: Outcome, other: Outcome): string[] {
  if (one.digest === other.digest) return []
  const texts = other.log.map(runLineText)
  const at = one.log.findIndex((line, index) => runLineText(line) !== texts[index])
  const [first, second] = [one.log[at], other.log[at]].map((line) => JSON.stringify(line))
  return [`two runs differ, from line ${at + 1} on: ${first} and ${second}`]
}
