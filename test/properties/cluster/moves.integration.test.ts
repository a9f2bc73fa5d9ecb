// Random moves between nodes under load must not lose, duplicate or reorder messages.
import { expect, test } from 'vitest'
import { checkHistory, lost } from './checker.ts'
import { ClusterSimulation } from './simulation.ts'
import type { SimulationOptions } from './simulation.ts'

/** Number of seeds and the first seed; change them to search further. */
const runs = Number(process.env['TEST_RUNS'] ?? 6)
const from = Number(process.env['TEST_SEED'] ?? 1)

async function search(options: Omit<SimulationOptions, 'seed'>): Promise<void> {
  const flawed: string[] = []
  let moved = 0
  for (let seed = from; seed < from + runs; seed++) {
    const simulation = new ClusterSimulation({ ...options, seed, isMoving: true })
    try {
      await simulation.run()
    } catch (error) {
      simulation.flaws.push(String((error as Error).stack))
    }
    const violations = [...checkHistory(simulation), ...(options.isCalm === true ? lost(simulation) : [])]
    moved += simulation.moved
    if (violations.length > 0) {
      flawed.push(`seed ${seed}: ${violations.length} ${violations.slice(0, 5).join('\n  ')}`)
      if (process.env['TEST_NOTES'] !== undefined) flawed.push(...simulation.notes)
    }
    await simulation
      .close()
      .catch((error: unknown) => flawed.push(`seed ${seed} does not end: ${String(error)}`))
  }
  expect(flawed).toEqual([])
  expect(moved).toBeGreaterThan(runs)
}

test('without faults, every message is handled once and in order across moves', async () => {
  await search({ kinds: [], isCalm: true })
}, 3_600_000)

test('a root has one home and one incarnation at a time under crashes, pauses and partitions', async () => {
  await search({})
}, 3_600_000)
