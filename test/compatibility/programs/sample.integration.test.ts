// A few tests of the first and the last release, unedited, on today's source. tests.long.test.ts runs all releases.
import { globSync } from 'node:fs'
import { expect, test } from 'vitest'
import { expectOnlyAcceptedFailures } from './expect-accepted.ts'
import { hasHistory, releases, ReleaseTree } from './release-tree.ts'

const patterns = [
  'test/node/{patterns/workflow,features/workflows}/undoing.test.ts',
  'test/node/{patterns/workflow,features/workflows}/operations.test.ts',
  'test/node/{,features/}queries/queries{,.integration}.test.ts',
  'test/runtime/durable/persist.test.ts',
  'test/runtime/messaging/ask.test.ts',
]
const withoutSlowTests = '^(?!.*agrees with a scan)'

test.skipIf(!hasHistory).each([releases[0], releases.at(-1)])(
  'a sample of the tests of $version passes',
  async (release) => {
    using tree = new ReleaseTree(release)
    tree.useSource()
    const files = globSync(patterns, { cwd: tree.folder })
    expect(files).toHaveLength(patterns.length)
    const { passed } = await expectOnlyAcceptedFailures(release, tree, files, withoutSlowTests)
    expect(new Set(passed.map((name) => name.split(':')[0]))).toEqual(new Set(files))
  },
)
