// Chooses which tests of a release run, so that a further release adds only the tests that it has changed.
import { globSync } from 'node:fs'
import { root } from '../../../scripts/source-tree.ts'
import { fingerprintsIn } from './fingerprints.ts'
import { releases, ReleaseTree } from './release-tree.ts'
import type { Release } from './release-tree.ts'

type Tier = 'unit' | 'integration' | 'long'

/** These check the repository and its tools, or run on the package instead. */
const notOnSource = /^test\/(bench|compatibility|deploy|docs|examples|mutants|old-nodejs|tidy)/
/** The last folder and the name, which stay when a subsystem moves. */
const stemOf = (path: string) => path.split('.')[0]!.split('/').slice(-2).join('/')
/** 0.2.0 had no long tier, and kept those tests among its integration tests. */
const longStems = new Set(globSync('test/**/*.long.test.ts', { cwd: root }).map(stemOf))

const isLatest = (release: Release) => release === releases.at(-1)

function tierOf(path: string, { version }: Release): Tier {
  if (path.includes('.integration.'))
    return version === '0.2.0' && longStems.has(stemOf(path)) ? 'long' : 'integration'
  return path.includes('.long.') ? 'long' : 'unit'
}

/** The long tier has slow variations of what the other tests cover. */
export function tiersOf(release: Release): Tier[] {
  return isLatest(release) ? ['unit', 'integration', 'long'] : ['unit', 'integration']
}

/** The share of a release's unit test files that are left out neither by their subject nor as accepted differences. */
export function shareOfUnitFilesKept(
  release: Release,
  tree: ReleaseTree,
  accepted: readonly string[],
): number {
  const all = tree.tests().filter((path) => tierOf(path, release) === 'unit')
  return all.filter((path) => !notOnSource.test(path) && !accepted.includes(path)).length / all.length
}

/** The fingerprints of the tests of all later releases, and of today's tests. */
function fingerprintsAfter(release: Release): Set<string> {
  const ofReleases = releases.slice(releases.indexOf(release) + 1).flatMap((later) => {
    using tree = new ReleaseTree(later)
    return [...fingerprintsIn(tree.folder).values()]
  })
  return new Set([...ofReleases, ...fingerprintsIn(root).values()])
}

/**
 * A test that no later release has unchanged always runs, whatever it imports. The latest release, and those with a
 * compatibility setting of their own, also repeat unchanged tests: their unit tests, and their integration tests of
 * the public API.
 */
export function testsToRun(release: Release, tree: ReleaseTree, tier: Tier): string[] {
  const own = fingerprintsIn(tree.folder)
  const later = fingerprintsAfter(release)
  const repeats = tier !== 'long' && (isLatest(release) || release.compatibility !== '')
  // The internals of 0.2.0 are too different.
  const repeatsAll = tier === 'unit' && release.version !== '0.2.0'
  return tree
    .tests()
    .filter((path) => tierOf(path, release) === tier && !notOnSource.test(path))
    .filter((path) => !later.has(own.get(path)!) || (repeats && (repeatsAll || tree.needsOnlyPublic(path))))
}
