// A sample of the previous release's manual runs on today's package, so build it first. The long test runs all of it.
import { expect, test } from 'vitest'
import { readText } from '../../../scripts/source-tree.ts'
import { edits } from './edits.ts'
import { hasHistory, ReleaseTree } from './release-tree.ts'

const pages = ['README.md', 'docs/build/entities.md', 'docs/build/workflows.md', 'docs/build/queries.md']

test('each edit follows a row of the changelog', () => {
  const [, newest = ''] = readText('CHANGELOG.md').split(/^## /m)
  const steps = newest.split(/^### /m).find((part) => part.startsWith('What you must do'))
  expect(steps).toContain('| --- |')
  expect(edits.filter(({ row }) => !steps.includes(`\n| ${row} |`))).toEqual([])
})

test.skipIf(!hasHistory)('its examples compile, and those of a few pages run', async () => {
  using tree = new ReleaseTree()
  const pattern = ['the snippets compile', ...pages.map((page) => `${page}:`)].join('|')
  const { passed, failed } = await tree.runTests(['test/docs.integration.test.ts'], pattern)
  expect(failed).toEqual({})
  for (const name of pattern.split('|')) expect(passed).toContainEqual(expect.stringContaining(name))
})
