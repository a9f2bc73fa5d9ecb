// Guarantees under random moves between threads and thread crashes.
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { moveSteps } from '../../../node/hosting/root-moves/thread/mover.ts'
import { checkHistory } from './checker.ts'
import { losing, moving } from './program.ts'
import { ThreadSimulation } from './simulation.ts'
import type { Program } from './program.ts'

/** Number of programs and the seed; change them to search further. */
const runs = Number(process.env['TEST_RUNS'] ?? 1_500)
const seed = Number(process.env['TEST_SEED'] ?? 1)

/** Runs programs and returns their event counts. */
async function tourAll(programs: fc.Arbitrary<Program>, numRuns: number): Promise<Map<string, number>> {
  const counts = new Map<string, number>()
  await fc.assert(
    fc.asyncProperty(programs, async (program) => {
      const simulation = new ThreadSimulation(program)
      await simulation.run()
      expect(await checkHistory(simulation)).toEqual([])
      for (const [what, count] of simulation.stage.counts) counts.set(what, (counts.get(what) ?? 0) + count)
    }),
    { numRuns, seed },
  )
  return counts
}

test('actors that move between threads lose nothing, repeat nothing and keep order', async () => {
  const counts = await tourAll(moving, runs)
  // Check that the programs exercise the intended cases.
  for (const step of moveSteps) expect(counts.get(`step ${step}`), step).toBeGreaterThan(runs)
  expect(counts.get('moved-here')).toBe(counts.get('step activated'))
})

test('a thread crash at any point leaves one instance of each actor, and other threads continue', async () => {
  const counts = await tourAll(losing, runs)
  for (const step of moveSteps)
    for (const whom of ['source', 'target', 'both'])
      expect(counts.get(`doom ${step} ${whom}`), step).toBeGreaterThan(0)
  expect(counts.get('lost')).toBeGreaterThan(runs / 10)
  expect(counts.get('frozen')).toBeGreaterThan(runs / 10)
})

test('the same program and seed produce an identical history', async () => {
  const courseOf = async (program: Program): Promise<unknown> => {
    const simulation = new ThreadSimulation(program)
    await simulation.run()
    await checkHistory(simulation)
    return simulation.stage.history
  }
  await fc.assert(
    fc.asyncProperty(losing, async (program) => {
      expect(await courseOf(program)).toEqual(await courseOf(program))
    }),
    { numRuns: 20, seed },
  )
})
