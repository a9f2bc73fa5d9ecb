// Tests the payloads and job scheduling of the `journal` suite.
import { describe, expect, test } from 'vitest'
import { gzipSync } from 'node:zlib'
import { runConcurrently } from '../../../bench/journal/concurrently.ts'
import { Notes } from '../../../bench/journal/note.ts'

describe('notes', () => {
  for (const [size, least, most] of [
    ['100', 90, 100],
    ['1k', 1_010, 1_024],
  ] as const) {
    test(`"${size}" is always ${least} to ${most} bytes of JSON`, () => {
      const notes = new Notes(size)
      for (const index of [0, 204_799]) {
        const { length } = JSON.stringify(notes.make(index))
        expect(length).toBeGreaterThanOrEqual(least)
        expect(length).toBeLessThanOrEqual(most)
        expect(notes.bytes(index)).toHaveLength(size === '100' ? 100 : 1_024)
      }
    })
  }

  test('are nearly incompressible', () => {
    const notes = new Notes('100')
    const bodies = Buffer.concat(Array.from({ length: 1_000 }, (_, index) => notes.bytes(index)))
    expect(gzipSync(bodies).length).toBeGreaterThan(bodies.length * 0.99)
  })
})

test('runs each job once within the concurrency limit', async () => {
  const done: number[] = []
  let underWay = 0
  let most = 0
  await runConcurrently(3, 10, async (index) => {
    most = Math.max(most, ++underWay)
    await Promise.resolve()
    underWay--
    done.push(index)
  })
  expect(done.toSorted((a, b) => a - b)).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9])
  expect(most).toBe(3)
})
