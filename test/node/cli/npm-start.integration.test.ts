// `npm start` of a new project drains, whether a signal goes to npm or to all of its processes.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempDisposableSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { root } from '../../../scripts/source-tree.ts'
import { runCli } from '../../support/serve.ts'

test.each([
  ['npm', 1],
  ['its group', -1],
])('after SIGTERM to %s', async (_, sign) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-start-'))
  const cwd = folder.path
  await runCli(['init', cwd], { env: { NODE_OPTIONS: '' } })
  mkdirSync(join(cwd, 'node_modules'))
  symlinkSync(root, join(cwd, 'node_modules/troupe'))
  const env = {
    ...process.env,
    NODE_OPTIONS: '',
    PORT: '0',
    TROUPE_THREADS: '0',
    npm_config_update_notifier: 'false',
  }
  const npm = spawn('npm', ['start'], { cwd, env, detached: true })
  let output = ''
  npm.stdout.on('data', (chunk) => (output += chunk))
  await expect.poll(() => output).toContain('Listening on')
  process.kill(sign * npm.pid, 'SIGTERM')
  expect([(await once(npm, 'exit'))[0], existsSync(join(cwd, 'troupe-data/service.json'))]).toEqual([
    0,
    false,
  ])
})
