// The previous release's manual, templates and examples run on today's package, so build it first.
import { execFileSync } from 'node:child_process'
import { globSync, mkdirSync, symlinkSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { userEnvironment } from '../../docs/program.ts'
import { hasHistory, ReleaseTree } from './release-tree.ts'

const timeout = 3_600_000

describe.skipIf(!hasHistory)('the previous release', () => {
  test.for([
    ['manual', 'test/docs.integration.test.ts'],
    ['tutorial', 'test/docs/tutorial.*'],
  ])('its %s', { timeout }, async ([, pattern], { skip }) => {
    using tree = new ReleaseTree()
    const { passed, failed } = await tree.runTests(globSync(pattern, { cwd: tree.folder }))
    expect(failed).toEqual({})
    skip(passed.length === 0, 'a program that it needs cannot be installed')
  })

  test('its templates and examples', { timeout }, async () => {
    const templates = ['basic', 'web']
    // The release's own command writes them.
    using tree = new ReleaseTree((cwd) => {
      for (const name of templates) {
        const init = ['troupe.ts', 'init', name, '--template', name, '--dependency', 'troupe']
        execFileSync(process.execPath, ['--conditions=troupe-source', ...init], {
          cwd,
          env: userEnvironment(),
        })
      }
    })
    const run = async (cwd: string, line: string) =>
      expect(await tree.failureOf(cwd, 'sh', '-c', line)).toBeUndefined()
    for (const name of templates) {
      mkdirSync(tree.at(`${name}/node_modules`))
      symlinkSync(tree.folder, tree.at(`${name}/node_modules/troupe`))
      await run(name, 'npm run check --if-present && npm run build --if-present && npm test')
    }
    for (const example of globSync('examples/*', { cwd: tree.folder, exclude: ['examples/node_modules'] }))
      await run(example, 'node app.ts && node --test')
  })
})
