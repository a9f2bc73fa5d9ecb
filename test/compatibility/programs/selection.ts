// Chooses which tests of a release run, so that a further release adds only the tests that it has changed.
import { root } from '../../../scripts/source-tree.ts'
import { acceptedNames } from './accepted-differences.ts'
import { fingerprintsIn } from './fingerprints.ts'
import { hasHistory, releases, ReleaseTree } from './release-tree.ts'
import type { Release } from './release-tree.ts'

/** These check the repository and its tools, or run on the package instead. */
const notOnSource = /^test\/(bench|compatibility|deploy|docs|examples|mutants|old-nodejs|tidy)/

export const isUnitTest = (path: string): boolean => !/\.(integration|long)\./.test(path)

const isKept = (path: string, { version }: Release) =>
  !notOnSource.test(path) && !acceptedNames(version).includes(path)

/** The share of a release's unit test files that are left out neither by their subject nor as accepted differences. */
export function shareOfUnitFilesKept(release: Release, tree: ReleaseTree): number {
  const all = tree.tests().filter(isUnitTest)
  return all.filter((path) => isKept(path, release)).length / all.length
}

/** The fingerprints of the later tests, today's included, that run with the same compatibility setting. */
function fingerprintsAfter(release: Release): Set<string> {
  const ofReleases = releases
    .slice(releases.indexOf(release) + 1)
    .filter(({ compatibility }) => compatibility === release.compatibility)
    .flatMap((later) => {
      using tree = new ReleaseTree(later)
      return [...fingerprintsIn(tree.folder).values()]
    })
  const ofToday = release.compatibility === '' ? fingerprintsIn(root).values() : []
  return new Set([...ofReleases, ...ofToday])
}

/**
 * A test is skipped only if an unchanged copy of it runs with the same setting. The latest release repeats its unit
 * tests and its integration tests of the public API even then, with its own configuration and test support.
 */
export function testsToRun(release: Release, tree: ReleaseTree): string[] {
  const own = fingerprintsIn(tree.folder)
  const later = fingerprintsAfter(release)
  const isRepeated = (path: string) =>
    release === releases.at(-1) &&
    (isUnitTest(path) || (path.includes('.integration.') && tree.needsOnlyPublic(path)))
  return tree
    .tests()
    .filter((path) => isKept(path, release))
    .filter((path) => !later.has(own.get(path)!) || isRepeated(path))
}

/**
 * The released tests in parts that run on their own. `VERSION:unit` names a release's unit tests, which share a process,
 * and `VERSION:FILE` each of its other files.
 */
export function suites(): string[] {
  return releases.flatMap((release) => {
    using tree = hasHistory ? new ReleaseTree(release) : undefined
    const files = tree === undefined ? [] : testsToRun(release, tree).filter((path) => !isUnitTest(path))
    return ['unit', ...files].map((part) => `${release.version}:${part}`)
  })
}
