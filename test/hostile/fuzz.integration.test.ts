// A short run of the node fuzzer. See fuzz-program.ts for longer runs.
import { expect, test } from 'vitest'
import { violationsOf, grownBytesMax, retryOnStall } from './fuzz-bounds.ts'
import { fuzzNode } from './fuzz.ts'

test('a node stays responsive under mutated input, without errors, stalls or leaks', async () => {
  const report = await retryOnStall(() => fuzzNode(7, 20_000))
  expect(violationsOf(report)).toEqual([])
  expect(report.answer).toBe('number')
  expect(report.cuts).toBeGreaterThan(1_000)
})

test('reports errors, leaks and reproducible stalls, but not random stalls', async () => {
  const run = { stalls: [], grownBytes: grownBytesMax, thrown: [] }
  const played = (...stalls: number[][]) => retryOnStall(() => ({ ...run, stalls: stalls.shift()! }))
  expect(violationsOf(await played([]))).toEqual([])
  expect(violationsOf(await played([3, 9], [4]))).toEqual([])
  expect(violationsOf(await played([3, 9], [9, 12]))).toEqual(['number 9 took longer than 50 ms, each time'])
  expect(violationsOf({ ...run, grownBytes: grownBytesMax + 1 })).toEqual(['the heap has grown by 32.0 MiB'])
  expect(violationsOf({ ...run, thrown: ['x'] })).toEqual(['thrown: x'])
})
