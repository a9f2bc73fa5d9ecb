// Each release's manual, templates and examples run unedited on today's package, so build it first.
import { globSync, mkdirSync, symlinkSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { expectOnlyAcceptedFailures } from './expect-accepted.ts'
import { hasHistory, releases, ReleaseTree } from './release-tree.ts'

const timeout = 3_600_000

describe.skipIf(!hasHistory).each(releases)('release $version', (release) => {
  test.for([
    ['manual', 'test/docs.integration.test.ts'],
    ['tutorial', 'test/docs/tutorial.*'],
  ])('its %s', { timeout }, async ([, pattern], { skip }) => {
    using tree = new ReleaseTree(release)
    tree.useBuild()
    const { passed } = await expectOnlyAcceptedFailures(
      release,
      tree,
      globSync(pattern!, { cwd: tree.folder }),
    )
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
