// Council safety and convergence under random faults.
import { expect, test } from 'vitest'
import { fuzzCouncil } from './council-fuzz.ts'

/** Raise for a longer search; a failure is reproducible from its seed. */
const seeds = 60

test('random faults never violate the safety properties', async () => {
  let decided = 0
  for (let seed = 1; seed <= seeds; seed++) {
    const result = await fuzzCouncil(seed, 50)
    expect(result.wrongs, `seed ${seed}`).toEqual([])
    decided += result.decided
  }
  expect(decided).toBeGreaterThan(seeds * 10)
})

test('a seed reproduces the same run', async () => {
  expect(await fuzzCouncil('again', 30)).toEqual(await fuzzCouncil('again', 30))
})
