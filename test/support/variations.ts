// Leaves most cases of a slow test to .ci/long, which sets TEST_VARIATIONS=all.

/** The first and the last case, or all of them. */
export function variations<T>(cases: readonly T[]): readonly T[] {
  if (process.env['TEST_VARIATIONS'] === 'all') return cases
  return cases.filter((_, index) => index === 0 || index === cases.length - 1)
}
