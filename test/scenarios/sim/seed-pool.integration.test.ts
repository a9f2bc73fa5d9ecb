// Tests the seed worker pool.
import { expect, test } from 'vitest'
import { runSeed } from '../../../scenarios/sim/seed-run.ts'
import { SeedPool } from '../../../scenarios/sim/seed-pool.ts'

test('workers run each seed once, with the same result as the main thread', async () => {
  const of = { wishes: { troubleMs: 2_000 } }
  const seeds = [1, 2, 3]
  const digests = new Map<unknown, string>()
  await using pool = new SeedPool(of, 2)
  await pool.run(seeds, ({ plan, digest }) => digests.set(plan.seed, digest))
  const here: [number, string][] = []
  for (const seed of seeds) here.push([seed, (await runSeed(seed, of)).digest])
  expect([...digests].toSorted()).toEqual(here)
})

test('rejects if a worker fails', async () => {
  await using pool = new SeedPool({ wishes: { nodes: 7 as unknown as string[] } }, 1)
  await expect(pool.run([1], () => undefined)).rejects.toThrow('random integer')
})
