// A rolling restart fails no request and stalls none. TEST_SEED and TEST_RUNS select other seeds.
import { expect, test } from 'vitest'
import { stores } from '../membership/bank.ts'
import { faults, longestWaitMs, rollOut } from './rollout.ts'

const firstSeed = Number(process.env.TEST_SEED ?? 1)
const seeds = Array.from({ length: Number(process.env.TEST_RUNS ?? 1) }, (_, index) => firstSeed + index)
const cases = stores.flatMap((store) => faults.flatMap((fault) => seeds.map((seed) => [store, fault, seed])))

test.each(cases)('%s, fault %s, seed %i', async (store, fault, seed) => {
  const { problems, slowest } = await rollOut(store, fault, seed)
  expect({ problems, stalled: slowest.ms > longestWaitMs[fault] && slowest }).toEqual({
    problems: [],
    stalled: false,
  })
})
