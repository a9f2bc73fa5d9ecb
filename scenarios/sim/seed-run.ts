// Runs one seed, saves its history if needed, and shrinks failures.
import { TransactionWorkload } from './workloads/transaction-workload.ts'
import { tmpdir } from 'node:os'
import { setImmediate } from 'node:timers/promises'
import { join } from 'node:path'
import { busyProfile, RandomWorkload, defaultProfile } from './workloads/random-workload.ts'
import { generatePlan, withPowerCut, withSickNodes, withSecondFaults } from './plan.ts'
import { numbersOf, selectFaults, shrinkRun } from './shrink.ts'
import { DatabaseWorkload } from './database/database-workload.ts'
import { containRejection } from '../../node/platform/stray-errors.ts'
import { runLineText } from '../testing/history/run-log.ts'
import { runSimulation } from './simulation.ts'
import { writeHistory } from './history-file.ts'
import { firstMachines, MachinesWorkload } from './machines/machines-workload.ts'
import { planForReads, ReadWorkload } from './reads/read-workload.ts'
import type { Outcome } from './simulation.ts'
import type { Plan, PlanOptions } from './plan.ts'
import type { SimRequest } from './arguments.ts'

const usualFolder = join(tmpdir(), 'troupe-sim')

export interface SeedOptions extends Partial<
  Pick<
    SimRequest,
    'only' | 'workload' | 'hasSickNodes' | 'checksMargin' | 'isTwice' | 'isFirst' | 'isReplay' | 'folder'
  >
> {
  /** Plan overrides. */
  readonly wishes?: PlanOptions
}

/** Sent between threads. */
export interface SeedResult extends Omit<Outcome, 'log'> {
  /** The history file, if written. */
  readonly file: string | undefined
}

export async function runSeed(seed: number, options: SeedOptions): Promise<SeedResult> {
  const plan = planOf(seed, options)
  const outcome = await run(plan, options)
  const again = options.isTwice === true ? await run(plan, options) : outcome
  const { log: _, ...found } = outcome
  const flaws = [...outcome.flaws, ...differences(outcome, again)]
  const isKept = options.isReplay === true || (flaws.length > 0 && options.isFirst !== true)
  const file = isKept ? writeHistory(outcome, options.folder ?? usualFolder) : undefined
  return { ...found, flaws, file }
}

/** The minimal fault numbers that still fail; undefined if the only failure was nondeterminism. */
export async function minimalFaults(
  seed: number,
  options: SeedOptions,
): Promise<readonly number[] | undefined> {
  const plan = planOf(seed, options)
  const outcome = await run(plan, options)
  if (outcome.flaws.length === 0) return undefined
  return numbersOf(plan, (await shrinkRun(outcome, (fewer) => run(fewer, options))).plan)
}

function planOf(
  seed: number,
  { wishes: overrides, only, hasSickNodes, checksMargin, workload }: SeedOptions,
): Plan {
  if (workload === 'reads') return selectFaults(planForReads(seed, overrides), only)
  // These two workloads draw their own faults.
  const calm = { ...overrides, kinds: [], troubleMs: 0, threads: 0 }
  if (workload === 'database') return generatePlan(seed, { nodesMin: 1, ...calm })
  if (workload === 'machines')
    return { ...generatePlan(seed, { ...calm, nodes: firstMachines }), journal: 'disk' }
  if (checksMargin === true) return selectFaults(withSecondFaults(generatePlan(seed, overrides)), only)
  const plan = generatePlan(seed, { nodesMin: 1, ...overrides })
  return selectFaults(hasSickNodes === true ? withSickNodes(plan) : withPowerCut(plan), only)
}

/** A rejection that would end a real node fails the seed. The run goes on, so that the checkers see its effects. */
async function run(plan: Plan, options: SeedOptions): Promise<Outcome> {
  const rejections = new Set<string>()
  function onRejection(reason: unknown): void {
    if (containRejection(reason)) return
    rejections.add(`unhandled rejection: ${String((reason as Error | undefined)?.stack ?? reason)}`)
  }
  process.on('unhandledRejection', onRejection)
  try {
    const outcome = await runWorkload(plan, options)
    // Node.js reports rejections only after the microtasks.
    await setImmediate()
    return { ...outcome, flaws: [...outcome.flaws, ...rejections] }
  } finally {
    process.off('unhandledRejection', onRejection)
  }
}

function runWorkload(plan: Plan, { workload }: SeedOptions): Promise<Outcome> {
  if (workload === 'database') return runSimulation(plan, new DatabaseWorkload())
  if (workload === 'machines') return runSimulation(plan, new MachinesWorkload())
  if (workload === 'reads') return runSimulation(plan, new ReadWorkload(plan))
  if (workload === 'transactions') return runSimulation(plan, new TransactionWorkload())
  // Only one seed in four has slow stops, because races need the quick handoffs of the others.
  const hasSlowStops = Number(plan.seed) % 4 === 3
  const profile = workload === 'busy' ? busyProfile : { ...defaultProfile, hasSlowStops }
  return runSimulation(plan, new RandomWorkload(profile))
}

/** Reports the first differing line. */
function differences(one: Outcome, other: Outcome): string[] {
  if (one.digest === other.digest) return []
  const texts = other.log.map(runLineText)
  const at = one.log.findIndex((line, index) => runLineText(line) !== texts[index])
  const [first, second] = [one.log[at], other.log[at]].map((line) => JSON.stringify(line))
  return [`two runs differ, from line ${at + 1} on: ${first} and ${second}`]
}
