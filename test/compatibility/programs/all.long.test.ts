// Each release's manual, templates, examples and tests run unedited on today's code. Build the package first.
import { globSync, mkdirSync, symlinkSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { acceptedDifferences } from './accepted-differences.ts'
import { hasHistory, releases, ReleaseTree } from './release-tree.ts'
import { shareOfUnitFilesKept, testsToRun, tiers } from './selection.ts'

const timeout = 3_600_000

describe.skipIf(!hasHistory).each(releases)('release $version', (release) => {
  const accepted = acceptedDifferences[release.version]!.map(([name]) => name)

  async function expectOnlyAcceptedFailures(tree: ReleaseTree, files: string[]) {
    expect(files).not.toEqual([])
    const { passed, failed } = await tree.runTests(files.filter((file) => !accepted.includes(file)))
    const isAccepted = (name: string) => accepted.some((start) => name.startsWith(start))
    expect(Object.entries(failed).filter(([name]) => !isAccepted(name))).toEqual([])
    expect(passed.filter(isAccepted), 'these are no longer differences').toEqual([])
    return passed
  }

  // A release has up to 52 long test files, of about a minute each.
  for (const tier of tiers)
    test(`its ${tier} tests`, { timeout: tier === 'long' ? 3 * timeout : timeout }, async () => {
      using tree = new ReleaseTree(release)
      const files = testsToRun(release, tree, tier)
      if (tier === 'unit') expect(shareOfUnitFilesKept(release, tree, accepted)).toBeGreaterThan(0.9)
      tree.useSource()
      expect((await expectOnlyAcceptedFailures(tree, files)).length).toBeGreaterThan(files.length)
    })

  test.for([
    ['manual', 'test/docs.integration.test.ts'],
    ['tutorial', 'test/docs/tutorial.*'],
  ])('its %s', { timeout }, async ([, pattern], { skip }) => {
    using tree = new ReleaseTree(release)
    tree.useBuild()
    const passed = await expectOnlyAcceptedFailures(tree, globSync(pattern!, { cwd: tree.folder }))
    skip(passed.length === 0, 'a program that it needs cannot be installed')
  })

  test('its templates and examples', { timeout }, async () => {
    using tree = new ReleaseTree(release)
    const run = async (cwd: string, line: string) =>
      expect(await tree.failureOf(cwd, 'sh', '-c', line)).toBeUndefined()
    const templates = ['basic', 'web']
    // The release's own command writes them.
    for (const name of templates)
      await run(
        '.',
        `node --conditions=troupe-source troupe.ts init ${name} --template ${name} --dependency troupe`,
      )
    tree.useBuild()
    for (const name of templates) {
      mkdirSync(tree.at(`${name}/node_modules`))
      symlinkSync(tree.folder, tree.at(`${name}/node_modules/troupe`))
      await run(name, 'npm run check --if-present && npm run build --if-present && npm test')
    }
    for (const example of globSync('examples/*', { cwd: tree.folder, exclude: ['examples/node_modules'] }))
      await run(example, 'node app.ts && node --test')
  })
})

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

test.skipIf(!hasHistory)(
  'without the setting, the tests of 0.3.0 notice that failing messages are kept',
  async () => {
    using tree = new ReleaseTree({ ...releases[1]!, compatibility: '' })
    tree.useSource()
    const { failed } = await tree.runTests(['test/runtime/durable/reliable.test.ts'])
    expect(Object.keys(failed).map((name) => name.split(': ')[1])).toEqual([
      'a handler that fails on every attempt is quarantined, unblocking later messages',
      'rejects stashing a reliable message',
      'an unknown message becomes a dead letter without blocking later ones',
      'to a non-durable actor retries a failing message up to the limit',
    ])
  },
)
