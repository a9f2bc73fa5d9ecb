// Chooses which tests of a release run: those that need only the public API, in their newest version for each setting.
import { acceptedNames } from './accepted-differences.ts'
import { hasHistory, releases, ReleaseTree } from './release-tree.ts'
import { renamesBetween } from './renames.ts'
import type { Release } from './release-tree.ts'

/** These check the repository and its tools, or run on the package instead. */
const notOnSource = /^test\/(bench|compatibility|deploy|differential|docs|examples|mutants|old-nodejs|tidy)/

export const isUnitTest = (path: string): boolean => !/\.(integration|long)\./.test(path)

const publicTests = (tree: ReleaseTree): string[] =>
  tree.tests().filter((path) => !notOnSource.test(path) && tree.needsOnlyPublic(path))

/** A test stays the same one when it changes its tier. */
const withoutTier = (path: string): string =>
  path.replace(/(\.alone)?(\.slow|\.integration|\.long)?\.test\.ts$/, '')

export function testsToRun(release: Release, tree: ReleaseTree): string[] {
  let tests = publicTests(tree).filter((path) => !acceptedNames(release.version).includes(path))
  for (const later of releases.slice(releases.indexOf(release) + 1)) {
    if (later.compatibility !== release.compatibility) continue
    using laterTree = new ReleaseTree(later)
    const newer = new Set(publicTests(laterTree).map(withoutTier))
    const renames = renamesBetween(release.commit, later.commit)
    tests = tests.filter((path) => !newer.has(withoutTier(renames.get(path) ?? path)))
  }
  return tests
}

/**
 * The released tests in parts that run on their own. `VERSION:unit` names a release's unit tests, which share a process,
 * and `VERSION:FILE` each of its other files.
 */
export function suites(): string[] {
  return releases.flatMap((release) => {
    if (!hasHistory) return `${release.version}:unit`
    using tree = new ReleaseTree(release)
    const parts = testsToRun(release, tree).map((path) => (isUnitTest(path) ? 'unit' : path))
    return Array.from(new Set(parts), (part) => `${release.version}:${part}`)
  })
}
