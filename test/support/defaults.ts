// Chooses the compatibility that a test gets without a setting.
import { onTestFinished } from 'vitest'
import { behaviourOf, compatibilities, newestCompatibility as newest } from '../../runtime/compatibility.ts'
import { setUnpinned } from '../../scripts/unpinned.ts'
import type { Behaviour, Compatibility } from '../../runtime/compatibility.ts'

type Row = keyof Behaviour

/** Released programs, their data and the comparisons with them get what a user gets. */
const asReleased = /\/test\/(compatibility|differential)\//

/** Runs before each test file. */
export function resetDefaults(file: string): void {
  setUnpinned(asReleased.test(file) ? '0.4' : (process.env['TEST_COMPATIBILITY'] ?? newest))
}

/** Runs the rest of the current test with this value wherever it sets none. `0.4` is what a user's program gets. */
export function useDefaults(value: Compatibility): void {
  const before = process.env['TEST_UNPINNED']
  setUnpinned(value)
  onTestFinished(() => setUnpinned(before))
}

/** For a test that expects an old result: the rest of it runs with the last value before these rows changed. */
export function useDefaultsBefore(...rows: [Row, ...Row[]]): void {
  useDefaults(lastBefore(rows))
}

/** The same for every test of a file. */
export function fileUsesDefaultsBefore(...rows: [Row, ...Row[]]): void {
  setUnpinned(lastBefore(rows))
}

function lastBefore(rows: readonly Row[]): Compatibility {
  const applies = (value: Compatibility, row: Row) => behaviourOf({ compatibility: () => value })[row]
  return compatibilities.findLast((value) =>
    rows.every((row) => applies(value, row) !== applies(newest, row)),
  )!
}
