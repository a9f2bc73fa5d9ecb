// The workloads `load` and `seeds`: five simulated nodes under load while nothing goes wrong, and typical seeds of a minute each.
import { availableParallelism } from 'node:os'
import { RandomWorkload, defaultProfile } from '../../scenarios/sim/workloads/random-workload.ts'
import { generatePlan } from '../../scenarios/sim/plan.ts'
import { perSecond } from '../workload.ts'
import { SeedPool } from '../../scenarios/sim/seed-pool.ts'
import { runSimulation } from '../../scenarios/sim/simulation.ts'
import type { Outcome } from '../../scenarios/sim/simulation.ts'
import type { Workload } from '../workload.ts'

const nodes = ['a', 'b', 'c', 'd', 'e']
/** With the start, the healing and the checks a run lasts a simulated minute. */
const troubleMs = 34_000
/** Mean interval between client operations: 100 per second, each with several messages. */
const busyMs = 10
/** Seeds per core and repetition. */
const seedsOfCore = 5

export const load: Workload = {
  troupe: async () => async () => {
    const sinceMs = performance.now()
    const plan = generatePlan(1, { nodes, kinds: [], threads: 0, troubleMs })
    const outcome = await runSimulation(plan, new RandomWorkload({ ...defaultProfile, pauseMs: busyMs }))
    const ratio = outcome.simulatedMs / (performance.now() - sinceMs)
    mustHold(outcome)
    return { 'events/rate': perSecond(outcome.turns, sinceMs), 'speed/ratio': ratio }
  },
}

export const seeds: Workload = {
  troupe: async () => {
    const cores = availableParallelism()
    const crew = new SeedPool({ wishes: { nodes, troubleMs } }, cores)
    const played = Array.from({ length: seedsOfCore * cores }, (_, index) => index + 1)
    return async () => {
      const sinceMs = performance.now()
      await crew.run(played, (found) => mustHold(found))
      return { 'seeds/rate': perSecond(played.length, sinceMs) }
    }
  },
}

function mustHold({ plan: { seed }, flaws }: Pick<Outcome, 'plan' | 'flaws'>): void {
  if (flaws.length > 0) throw new Error(`seed ${seed}: ${flaws[0]}`)
}
