// With the project's root as its front end, a service serves no data, key or configuration, by any way to the file.
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { defineApp, startService } from 'troupe'
import { expect, test } from 'vitest'
import { loadConfiguration } from '../../../../node/service/configuration.ts'
import { variablesIn } from '../../../../node/service/env-file.ts'
import { anything } from '../../../support/schemas.ts'

test('serves the public files, and no private one directly, through a link or through a linked folder', async () => {
  using project = fs.mkdtempDisposableSync(join(tmpdir(), 'troupe-private-'))
  const at = (path) => join(project.path, path)
  const given = [
    'conf/site.yaml',
    'conf/variables',
    'phrase',
    'vendor/key',
    '.env',
    'other/journal/identity.json',
    'other/service.json',
  ]
  for (const path of [...given, 'index.html', 'conf/logo.txt']) {
    fs.mkdirSync(dirname(at(path)), { recursive: true })
    fs.writeFileSync(at(path), path === 'phrase' ? 'a passphrase for tests only' : '# text', { mode: 0o600 })
  }
  await loadConfiguration({ config: at('conf/site.yaml') }, {})
  variablesIn(at('conf/variables'))
  await using service = await startService({
    apps: [defineApp({ name: 'shop', config: anything, web: { dir: pathToFileURL(`${project.path}/`) } })],
    config: { shop: { vendor: { keyFile: at('vendor/key') } } },
    data: at('state'),
    backup: { to: at('copies'), passphraseFile: at('phrase') },
    threads: 0,
    http: { listen: '127.0.0.1:0' },
  })
  const written = () =>
    fs
      .globSync('{state,copies}/**', { cwd: project.path })
      .filter((path) => fs.statSync(at(path), { throwIfNoEntry: false })?.isFile())
  await expect.poll(() => written().some((path) => path.startsWith('copies'))).toBe(true)
  const ways = (path, name) => {
    fs.symlinkSync(at(path), at(`file-${name}`))
    fs.symlinkSync(dirname(at(path)), at(`folder-${name}`))
    return [path, `file-${name}`, `folder-${name}/${path.split('/').at(-1)}`]
  }
  fs.linkSync(at('phrase'), at('second-name'))
  const served = async (paths) => {
    const statuses = await Promise.all(
      paths.map(async (path) => (await fetch(`${service.url}/${path}`, { method: 'HEAD' })).status),
    )
    return paths.filter((_, index) => statuses[index] === 200)
  }

  expect(written()).toContain('state/service.json')
  expect(await served(['second-name', ...[...given, ...written()].flatMap(ways)])).toEqual([])
  const open = ['index.html', ...ways('conf/logo.txt', 'logo')]
  expect(await served(open)).toEqual(open)
})
