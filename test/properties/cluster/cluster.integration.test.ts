// Cluster guarantees and recovery under random crashes, pauses and partitions.
import { expect, test } from 'vitest'
import { checkHistory } from './checker.ts'
import { ClusterSimulation } from './simulation.ts'

/** Number of seeds and the first seed; change them to search further. */
const runs = Number(process.env['TEST_RUNS'] ?? 12)
const from = Number(process.env['TEST_SEED'] ?? 1)

test('each name has one incarnation at a time, messages are neither duplicated nor reordered, and the cluster recovers', async () => {
  const flawed: string[] = []
  let spawned = 0
  for (let seed = from; seed < from + runs; seed++) {
    const simulation = new ClusterSimulation({ seed })
    try {
      await simulation.run()
    } catch (error) {
      simulation.flaws.push(String((error as Error).stack))
    }
    const violations = checkHistory(simulation)
    spawned += simulation.spawned
    if (violations.length > 0) {
      flawed.push(`seed ${seed}: ${violations.slice(0, 5).join('\n  ')}`)
      if (process.env['TEST_NOTES'] !== undefined) flawed.push(...simulation.notes)
    }
    await simulation
      .close()
      .catch((error: unknown) => flawed.push(`seed ${seed} does not end: ${String(error)}`))
  }
  expect(flawed).toEqual([])
  expect(spawned).toBeGreaterThan(runs)
}, 3_600_000)
