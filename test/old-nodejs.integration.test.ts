// Importing the bundled package on a Node.js without `using` names the required version.
import { spawnSync } from 'node:child_process'
import { build } from 'rolldown'
import { expect, test } from 'vitest'
import manifest from '../package.json' with { type: 'json' }
import config from '../rolldown.config.ts'

test('each entry for Node.js names the required version in its SyntaxError', async () => {
  const { output } = await build({ ...config, write: false } as any)
  const version = manifest.engines.node.replace('>=', '').replace('.', '_')
  for (const [name, target] of Object.entries<any>(manifest.exports)) {
    if (target.default === undefined) continue
    const { code } = output.find(({ fileName }) => `./dist/${fileName}` === target.default) as any
    const check = (...flags: string[]) =>
      spawnSync(process.execPath, [...flags, '--input-type=module', '--check'], {
        input: code,
        // With a preloaded module, `--check` reports no error.
        env: { ...process.env, NODE_OPTIONS: '' },
        encoding: 'utf8',
      })
    expect(check().status, name).toBe(0)
    const isForBrowsers = ['./client', './react'].includes(name)
    expect(check('--no-js-explicit-resource-management').stderr, name).toMatch(
      isForBrowsers ? /^$/ : new RegExp(`SyntaxError.*Troupe_needs_Node_js_${version}_or_newer`),
    )
  }
})
