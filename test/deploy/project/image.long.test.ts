// A new web project, from `troupe init` to a second release of its image. TEST_ENGINE=docker uses Docker instead of buildah.
import { execFileSync, spawnSync } from 'node:child_process'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { root } from '../../../scripts/source-tree.ts'
import { hasChromium } from '../../support/browser.ts'
import { postgresBin } from '../../support/postgres.ts'
import { debianProgram } from '../../support/programs.ts'
import { refusedCode } from './engines.ts'

test('its image registers a user, and is replaced by an overlapping instance under load', ({ skip }) => {
  const engine = process.env['TEST_ENGINE'] ?? 'buildah'
  const isolation = engine === 'buildah' ? ['unshare', '--net', '--mount'] : []
  skip(!hasChromium || postgresBin() === undefined, 'needs Chromium and PostgreSQL')
  skip(spawnSync('env', [...isolation, 'true']).status !== 0, 'needs the right to create namespaces')
  skip(
    engine === 'buildah' && debianProgram('buildah', ['buildah', 'crun', 'iproute2']) === undefined,
    'needs buildah',
  )

  using folder = fs.mkdtempDisposableSync(join(tmpdir(), 'troupe-project-'))
  const project = join(folder.path, 'shop')
  const env = { ...process.env, NODE_OPTIONS: '' }
  execFileSync(process.execPath, [join(root, 'dist/troupe.js'), 'init', project, '--template', 'web'], {
    env,
  })
  // The image is built offline. Without URLs in the lockfile, npm would consult cached version lists, which may be older.
  const withUrls = '--omit-lockfile-registry-resolved=false'
  execFileSync('npm', ['install', '--no-audit', '--prefer-offline', withUrls], { cwd: project, env })
  const config = join(project, 'troupe.yaml')
  fs.writeFileSync(config, fs.readFileSync(config, 'utf8').replace('# store:', 'store:'))
  fs.writeFileSync(join(project, '.env'), 'SECRET=1')
  fs.mkdirSync(join(project, 'troupe-data'))

  const program = [process.execPath, join(import.meta.dirname, 'release-program.ts'), engine, project]
  const { status, stderr } = spawnSync('env', [...isolation, ...program], { env, encoding: 'utf8' })
  skip(status === refusedCode, `this machine cannot build images: ${stderr}`)
  expect(status === 0 ? 'passed' : stderr).toBe('passed')
})
