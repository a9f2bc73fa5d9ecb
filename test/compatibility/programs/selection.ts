// Chooses which tests of a release run, so that a further release adds only the tests that it has changed.
import { globSync } from 'node:fs'
import { root } from '../../../scripts/source-tree.ts'
import { fingerprintsIn } from './fingerprints.ts'
import { releases, ReleaseTree } from './release-tree.ts'
import type { Release } from './release-tree.ts'

export const tiers = ['unit', 'integration', 'long'] as const
type Tier = (typeof tiers)[number]

/** These check the repository and its tools, or run on the package instead. */
const notOnSource = /^test\/(bench|compatibility|deploy|docs|examples|mutants|old-nodejs|tidy)/
/** The last folder and the name, which stay when a subsystem moves. */
const stemOf = (path: string) => path.split('.')[0]!.split('/').slice(-2).join('/')
/** 0.2.0 had no long tier, and kept those tests among its integration tests. */
const longStems = new Set(globSync('test/**/*.long.test.ts', { cwd: root }).map(stemOf))

function tierOf(path: string, { version }: Release): Tier {
  if (path.includes('.integration.'))
    return version === '0.2.0' && longStems.has(stemOf(path)) ? 'long' : 'integration'
  return path.includes('.long.') ? 'long' : 'unit'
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
export function testsToRun(release: Release, tree: ReleaseTree, tier: Tier): string[] {
  const own = fingerprintsIn(tree.folder)
  const later = fingerprintsAfter(release)
  const isRepeated = (path: string) =>
    release === releases.at(-1) && (tier === 'unit' || (tier === 'integration' && tree.needsOnlyPublic(path)))
  return tree
    .tests()
    .filter((path) => tierOf(path, release) === tier && !notOnSource.test(path))
    .filter((path) => !later.has(own.get(path)!) || isRepeated(path))
}
