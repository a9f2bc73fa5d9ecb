// Runs before every test file. Seeds the property tests, so that a failure repeats.
import { isDeepStrictEqual } from 'node:util'
import { configureGlobal } from 'fast-check'
import { expect, vi } from 'vitest'

if (process.env['TEST_PATCHES'] === '1') await import('./force-patches.ts')
if (process.env['TEST_VISITS'] === '1') await import('./force-visits.ts')
configureGlobal({ seed: Number(process.env['TEST_SEED'] ?? 1) })
// The previous file in this worker may have left fake timers installed.
vi.useRealTimers()

// Vitest makes a string of every index to compare typed arrays. It still decides and reports whatever is not equal here.
// This file runs again for each test file, and the worker keeps its testers.
const installed = Symbol.for('troupe.test.typed-array-tester')
if (!(installed in globalThis)) {
  Object.assign(globalThis, { [installed]: true })
  expect.addEqualityTesters([(a, b) => (ArrayBuffer.isView(a) && isDeepStrictEqual(a, b)) || undefined])
}
