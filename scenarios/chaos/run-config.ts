// Resolves a plan, command-line overrides and a seed into a schedule of the faults available on this machine.
import { allFaults, catalogue } from './faults/catalogue.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { missingCapabilities } from './hosts/capabilities.ts'
import { planNamed, readPlan } from './plan/plan-reader.ts'
import { schedule } from './plan/schedule.ts'
import { seededRandom } from '../../runtime/contracts/random.ts'
import type { ChaosFault } from './faults/chaos-fault.ts'
import type { ChaosPlan, ChaosStep } from './plan/chaos-plan.ts'
import type { Disk } from '../../runtime/contracts/disk.ts'
import type { Unavailable } from './report/chaos-report.ts'

/** Maximum size of a plan file. */
export const planBytesMax = 4_194_304

/** Command-line options of a run. */
export interface ChaosInput {
  /** A built-in plan name or a file path. */
  readonly plan: string
  readonly seed: string | undefined
  readonly lasts: number | undefined
  readonly nodes: number | undefined
  readonly fault: readonly string[]
  readonly loopback: boolean
  readonly store?: string | undefined
  readonly app?: string | undefined
  readonly require: boolean
}

export interface ChaosRunConfig {
  readonly plan: ChaosPlan
  readonly seed: string
  readonly steps: readonly ChaosStep[]
  readonly unavailable: readonly Unavailable[]
  readonly replay: string
}

/** @param drawn the default seed @throws {Fault} `plan-invalid` `fault-unavailable`, or a disk fault */
export async function resolveRunConfig(
  input: ChaosInput,
  drawn: string,
  disk: Disk,
): Promise<ChaosRunConfig> {
  const plan = applyOverrides(
    planNamed(input.plan) ?? readPlan(await disk.read(input.plan, planBytesMax), input.plan),
    input,
  )
  const seed = input.seed ?? drawn
  const named = plan.steps?.map(({ fault }) => fault) ?? plan.faults
  const hasStore = input.store !== undefined
  const wanted =
    named.length === 0
      ? catalogue.filter(({ store }) => store !== (hasStore ? 'excluded' : 'required'))
      : allFaults.filter(({ name }) => named.includes(name))
  const unavailable = await unavailableOf(wanted, plan, input.loopback, hasStore)
  if (input.require && unavailable.length > 0) throw unavailableFault(unavailable)
  const lost = new Set(unavailable.map(({ fault }) => fault))
  const faults = wanted.filter(({ name }) => !lost.has(name))
  const steps =
    plan.steps?.filter(({ fault }) => !lost.has(fault)) ?? schedule(plan, faults, seededRandom(seed))
  return { plan, seed, steps, unavailable, replay: replayOf(input, seed) }
}

/** Lists the requested faults that are unavailable, with reasons. */
export async function unavailableOf(
  wanted: readonly ChaosFault[],
  { nodes, threads }: Pick<ChaosPlan, 'nodes' | 'threads'>,
  isLoopback: boolean,
  hasStore = false,
): Promise<Unavailable[]> {
  const lacks = await missingCapabilities(wanted.flatMap(({ needs }) => needs))
  return wanted.flatMap(({ name, needs, store, nodesMin = 1, threadsMin = 0 }) => {
    const missing = needs.find((need) => lacks.has(need))
    const why =
      (store === 'required' && !hasStore ? 'needs --store' : undefined) ??
      (store === 'excluded' && hasStore ? 'the nodes use no disk' : undefined) ??
      (nodes < nodesMin ? `needs ${nodesMin} nodes, but the plan has ${nodes}` : undefined) ??
      (threads < threadsMin ? 'needs a worker thread, but the plan has none' : undefined) ??
      (isLoopback && needs.includes('namespaces') ? 'the nodes use the loopback interface' : undefined) ??
      (missing === undefined ? undefined : lacks.get(missing))
    return why === undefined ? [] : [{ fault: name, why }]
  })
}

function applyOverrides(plan: ChaosPlan, { lasts, nodes, fault }: ChaosInput): ChaosPlan {
  const unknown = fault.find((name) => !allFaults.some((one) => one.name === name))
  if (unknown !== undefined) {
    throw new Fault('plan-invalid', `Cannot start the chaos run: there is no fault "${unknown}"`, {
      hint: 'Run "troupe chaos faults" to list the faults.',
    })
  }
  return {
    ...plan,
    ...(lasts === undefined ? {} : { lastsMs: lasts }),
    ...(nodes === undefined ? {} : { nodes }),
    ...(fault.length === 0 ? {} : { faults: fault }),
  }
}

function replayOf({ plan, lasts, nodes, fault, loopback, store, app }: ChaosInput, seed: string): string {
  const words = [
    `troupe chaos run ${plan} --seed ${seed}`,
    ...(app === undefined ? [] : [`--app ${app}`]),
    ...(lasts === undefined ? [] : [`--lasts ${lasts}ms`]),
    ...(nodes === undefined ? [] : [`--nodes ${nodes}`]),
    ...fault.map((name) => `--fault ${name}`),
    ...(loopback ? ['--loopback'] : []),
    // The URL may hold a password.
    ...(store === undefined ? [] : ['--store URL']),
  ]
  return words.join(' ')
}

function unavailableFault(unavailable: readonly Unavailable[]): Fault {
  const told = unavailable.map(({ fault, why }) => `${fault} (${why})`)
  return new Fault(
    'fault-unavailable',
    `Cannot start the chaos run: unavailable faults: ${told.join(', ')}`,
    {
      hint: 'Install the missing tools, grant the missing permissions, or omit --require.',
      details: { unavailable: told },
    },
  )
}
