// C-ACKED across nodes: acknowledged and observed records survive crashes, pauses and partitions, in order.
import { expect, test } from 'vitest'
import { injectedFaults } from '../cluster/nemesis.ts'
import { Writers } from './writers.ts'

/** Number of seeds and the first seed; change them to search further. */
const runs = Number(process.env['TEST_RUNS'] ?? 10)
const from = Number(process.env['TEST_SEED'] ?? 1)

test('acknowledged ⊆ recovered ⊆ attempted after any failover', async () => {
  const flawed: string[] = []
  let [acked, moved] = [0, 0]
  for (let seed = from; seed < from + runs; seed++) {
    const writers = new Writers(seed, injectedFaults)
    try {
      await writers.run(300)
    } catch (error) {
      writers.flaws.push(String((error as Error).stack))
    }
    acked += writers.acked
    moved += writers.moved
    if (writers.flaws.length > 0) {
      flawed.push(`seed ${seed}: ${writers.flaws.slice(0, 5).join('\n  ')}`)
      if (process.env['TEST_NOTES'] !== undefined) flawed.push(...writers.notes)
    }
    await writers.cluster[Symbol.asyncDispose]().catch((error: unknown) =>
      flawed.push(`seed ${seed} does not end: ${String(error)}`),
    )
  }
  expect(flawed).toEqual([])
  expect(acked).toBeGreaterThan(runs * 20)
  expect(moved).toBeGreaterThan(runs / 2)
}, 3_600_000)
