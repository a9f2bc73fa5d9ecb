import { expect, test } from 'vitest'
import { timeLeftText } from '../../../../node/features/queries/indexes/versions/build-progress.ts'

test.each([
  [{ waiting: 130_000, isListing: false }, ', about 2 min left'],
  [{ waiting: 130_000, isListing: true }, ''],
  [{ waiting: 120_000, isListing: false }, ''],
])('120,000 waiting entities ten seconds after %j give %j', (before, text) => {
  expect(timeLeftText({ ...before, atMs: 0 }, { waiting: 120_000, isListing: false, atMs: 10_000 })).toBe(
    text,
  )
})
