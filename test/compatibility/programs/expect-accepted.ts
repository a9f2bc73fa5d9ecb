import { expect } from 'vitest'
import { acceptedNames } from './accepted-differences.ts'
import type { Release, ReleaseTree, TestResults } from './release-tree.ts'

/** Runs test files of a release. Exactly the accepted differences among their tests must fail. */
export async function expectOnlyAcceptedFailures(
  release: Release,
  tree: ReleaseTree,
  files: readonly string[],
  pattern?: string,
): Promise<TestResults> {
  expect(files).not.toEqual([])
  const accepted = acceptedNames(release.version)
  const isAccepted = (name: string) => accepted.some((start) => name.startsWith(start))
  const results = await tree.runTests(files, pattern)
  expect(Object.entries(results.failed).filter(([name]) => !isAccepted(name))).toEqual([])
  expect(results.passed.filter(isAccepted), 'these are no longer differences').toEqual([])
  return results
}
