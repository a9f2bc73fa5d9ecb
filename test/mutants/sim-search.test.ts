// Tests mutant selection and the baseline check.
import { expect, test } from 'vitest'
import { checkInnocent, medianSeeds, sampleOf, tableOf } from './sim-search.ts'
import { simMutants } from './sim-mutants.ts'
import type { Search } from './sim-search.ts'

const search = (name: string, seed?: number): Search => ({
  name,
  caught: seed === undefined ? undefined : { seed, flaw: 'C-FIFO: a | b\nmore' },
})

test('consecutive offsets cover each mutant once', () => {
  const samples = Array.from({ length: 8 }, (_, index) =>
    sampleOf(simMutants, { names: [], every: 8, offset: 1_234 + index }),
  )
  expect(samples.flat()).toHaveLength(simMutants.length)
  expect(new Set(samples.flat())).toEqual(new Set(simMutants))
})

test('rejects an unknown name and an empty sample', () => {
  const [first] = simMutants
  expect(sampleOf(simMutants, { names: [first!.name], every: 1, offset: 0 })).toEqual([first])
  expect(() => sampleOf(simMutants, { names: ['a typo'], every: 1, offset: 0 })).toThrow('"a typo" is no')
  expect(() => sampleOf(simMutants, { names: [first!.name], every: 2, offset: 1 })).toThrow('was chosen')
})

test('rejects a seed that also fails without the mutant', () => {
  const asked: number[][] = []
  const passes = (...run: number[]): undefined => void asked.push(run)
  expect(() => checkInnocent({ seed: 7, flaw: 'lost' }, passes)).not.toThrow()
  expect(asked).toEqual([[7, 1]])
  const fails = (): { seed: number; flaw: string } => ({ seed: 7, flaw: 'no such module' })
  expect(() => checkInnocent({ seed: 7, flaw: 'lost' }, fails)).toThrow('seed 7 fails: no such module')
})

test('lists every mutant and excludes survivors from the median', () => {
  const searches = [search('slow', 90), search('quick', 1), search('unseen'), search('usual', 4)]
  expect(medianSeeds(searches)).toBe(4)
  expect(medianSeeds([])).toBeUndefined()
  const rows = tableOf(searches).split('\n').slice(2)
  expect(rows[0]).toBe('| slow | 90 | C-FIFO: a \\| b |')
  expect(rows[2]).toBe('| unseen | none | not seen |')
})
