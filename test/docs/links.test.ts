// Verifies that relative links in the manual resolve.
import { readFileSync, statSync } from 'node:fs'
import { expect, test } from 'vitest'
import { brokenLinks } from './links.ts'
import { agentsGuide } from '../../node/cli/agents-guide.ts'
import { pathsUnder } from '../../scripts/source-tree.ts'

const manual = pathsUnder().filter((path) => /^docs\/.*\.md$/.test(path))

test.each(['README.md', 'CHANGELOG.md', 'SECURITY.md', ...manual])('links in %s resolve', (page) => {
  expect(brokenLinks(page, readPath)).toEqual([])
})

test("the pages that a new project's AGENTS.md names exist", () => {
  const pages = agentsGuide.match(/(?<=`)[\w/]+\.md(?=`)/g)!.map((name) => `docs/${name}`)
  expect(manual).toEqual(expect.arrayContaining(pages))
})

test('reports missing files and headings, and ignores URLs and code', () => {
  const files = new Map([
    ['docs/a.md', '[a](../b.md#the-api) [b](b.md) [c](#none) [d](https://example.com) `[e](code)`'],
    ['b.md', '# The `API`'],
  ])
  expect(brokenLinks('docs/a.md', (path) => files.get(path))).toEqual(['b.md', '#none'])
})

function readPath(path: string): string | undefined {
  const url = new URL(`../../${path}`, import.meta.url)
  const stats = statSync(url, { throwIfNoEntry: false })
  if (stats === undefined) return undefined
  return stats.isFile() ? readFileSync(url, 'utf8') : ''
}
