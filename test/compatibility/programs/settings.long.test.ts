// The released tests can tell whether their compatibility setting is in effect.
import { writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { behaviourOf } from '../../../runtime/compatibility.ts'
import { hasHistory, releases, ReleaseTree } from './release-tree.ts'

test.skipIf(!hasHistory)(
  'without the setting, the tests of 0.2.0 notice its step errors and queries',
  async () => {
    using tree = new ReleaseTree({ ...releases[0]!, compatibility: 'current' })
    tree.useSource()
    const breaks = {
      'test/node/queries/queries.test.ts': 'an entity whose index throws is named until it changes',
      'test/properties/workflow/crashes.integration.test.ts':
        'a crash at any commit does not change how a workflow ends',
    }
    const { failed } = await tree.runTests(Object.keys(breaks), Object.values(breaks).join('|'))
    expect(Object.keys(failed).toSorted()).toEqual(Object.entries(breaks).map((parts) => parts.join(': ')))
  },
)

test.skipIf(!hasHistory).for(releases)('the tests of $version get its setting', async (release) => {
  using tree = new ReleaseTree(release)
  tree.useSource()
  const { compatibility } = release
  const expected = behaviourOf({ compatibility: () => compatibility || '0.4' })
  writeFileSync(
    tree.at('test/setting.test.ts'),
    `import { expect, test } from 'vitest'
    import { startNode } from '../index.ts'
    test('setting', async () => {
      await using node = await startNode({ threads: 0 })
      expect(node.behaviour).toEqual(${JSON.stringify(expected)})
    })`,
  )
  expect(await tree.runTests(['test/setting.test.ts'])).toEqual({
    passed: ['test/setting.test.ts: setting'],
    failed: {},
  })
})
