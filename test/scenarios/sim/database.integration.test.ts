import { afterEach, expect, test, vi } from 'vitest'
import { Continuity } from '../../../node/stores/postgres/continuity.ts'
import { runSeed } from '../../../scenarios/sim/seed-run.ts'

afterEach(() => void vi.restoreAllMocks())

async function flawsOf(seeds: number, isTwice = false) {
  const flaws = []
  for (let seed = 1; seed <= seeds; seed++)
    flaws.push(...(await runSeed(seed, { workload: 'database', isTwice, isFirst: true })).flaws)
  return flaws
}

test('nodes recover from outages and rollbacks of their database, deterministically', async () => {
  expect(await flawsOf(10, true)).toEqual([])
})

test('the checkers notice nodes that overlook a rollback', async () => {
  vi.spyOn(Continuity.prototype, 'verify').mockResolvedValue()
  vi.spyOn(Continuity.prototype, 'renewed').mockReturnValue()
  expect((await flawsOf(10)).join()).toMatch(/C-ROLLBACK: \S+ did not report/)
})
