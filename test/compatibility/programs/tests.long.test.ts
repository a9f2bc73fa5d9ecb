// Each release's tests of the public API run unedited on today's source. Some start the package, so build it first.
// TEST_RELEASED selects one suite, as `list-suites.ts` prints it.
import { expect, test } from 'vitest'
import { expectOnlyAcceptedFailures } from './expect-accepted.ts'
import { hasHistory, releases, ReleaseTree } from './release-tree.ts'
import { isUnitTest, suites, testsToRun } from './selection.ts'

const selected = process.env['TEST_RELEASED']

for (const suite of selected === undefined ? suites() : [selected])
  test.skipIf(!hasHistory)(`released tests ${suite}`, { timeout: 3_600_000 }, async ({ skip }) => {
    const [version, part] = suite.split(':')
    const release = releases.find((candidate) => candidate.version === version)
    if (release === undefined || !part)
      throw new Error(`Expected VERSION:unit or VERSION:FILE, but got "${suite}"`)
    using tree = new ReleaseTree(release)
    const files = part === 'unit' ? testsToRun(release, tree).filter(isUnitTest) : [part]
    tree.useSource()
    const { passed, failed } = await expectOnlyAcceptedFailures(release, tree, files)
    if (part === 'unit') expect(passed.length).toBeGreaterThan(files.length)
    skip(passed.length + Object.keys(failed).length === 0, 'it skipped all of its tests')
  })
