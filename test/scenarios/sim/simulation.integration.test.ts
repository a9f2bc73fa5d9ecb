// Tests that simulations are deterministic and keep all guarantees.
import { expect, test } from 'vitest'
import { RandomWorkload } from '../../../scenarios/sim/workloads/random-workload.ts'
import { generatePlan } from '../../../scenarios/sim/plan.ts'
import { runSimulation } from '../../../scenarios/sim/simulation.ts'

/** The range of seeds to run. */
const runs = Number(process.env['TEST_RUNS'] ?? 7)
const from = Number(process.env['TEST_SEED'] ?? 1)

test('the seed determines the history', async () => {
  const digests: string[] = []
  for (const seed of [1, 2, 1, 2])
    digests.push(
      (await runSimulation(generatePlan(seed, { troubleMs: 10_000 }), new RandomWorkload())).digest,
    )
  expect(digests.slice(2)).toEqual(digests.slice(0, 2))
  expect(new Set(digests).size).toBe(2)
})

test('the cluster keeps its guarantees and recovers from kills, freezes and partitions', async () => {
  const flawed: string[] = []
  const held = new Map<string, boolean>()
  for (let seed = from; seed < from + runs; seed++) {
    const { flaws, judgements } = await runSimulation(generatePlan(seed), new RandomWorkload())
    if (flaws.length > 0) flawed.push(`seed ${seed}: ${flaws.slice(0, 3).join('\n')}`)
    for (const { checker, verdict } of judgements)
      held.set(checker, held.get(checker) === true || verdict.holds === true)
  }
  expect(flawed).toEqual([])
  // A checker that never had a case has tested nothing.
  expect([...held].filter(([, wasThere]) => !wasThere)).toEqual([])
  expect(held.size).toBeGreaterThan(12)
}, 3_600_000)
