// The identity key in `troupe backup`, with the folders and keys of real services.
import { execFile } from 'node:child_process'
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'
import { startService } from '../../../../node/service/start-service.ts'
import { serviceOptionsOf } from '../../../../node/service/settings.ts'
import { loadConfiguration } from '../../../../node/service/configuration.ts'
import { openSite } from './site.ts'
import { eventually } from '../../../support/readiness.ts'

const program = join(import.meta.dirname, '../../../../troupe.ts')
const strayKey = 'the key of a service that has started on an empty folder\n'
const keyOf = (name) => `${name}/apps/identity/cluster.key`

test("accepts only the key that encrypts the journal's users and secrets", async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'troupe-key-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  for (const name of ['own', 'other']) {
    const { settings, ...apps } = await loadConfiguration(
      { data: join(cwd, name), http: '127.0.0.1:0', threads: '0' },
      {},
    )
    const service = await startService({ ...serviceOptionsOf(settings, {}), ...apps })
    await eventually(() => expect(existsSync(join(cwd, keyOf(name)))).toBe(true))
    await service.stop()
  }
  writeFileSync(join(cwd, 'pass'), 'a passphrase for tests only', { mode: 0o600 })
  writeFileSync(join(cwd, 'text'), 'hello\n')
  copyFileSync(join(cwd, keyOf('own')), join(cwd, 'copy'))
  // The journal decides, even if the node's folder has a wrong key.
  copyFileSync(join(cwd, keyOf('other')), join(cwd, keyOf('own')))
  const backUp = (key) => {
    const line = `backup saved --journal own/journal --passphrase-file pass --identity-key ${key}`
    return promisify(execFile)(
      process.execPath,
      ['--conditions=troupe-source', program, ...line.split(' ')],
      { cwd },
    )
  }
  await expect(backUp('text')).rejects.toThrow('fewer than 32 characters')
  await expect(backUp(keyOf('other'))).rejects.toThrow('use another key')
  expect((await backUp('copy')).stdout).toContain('backed up')
})

test('a backup of logins has their key, or exits with 1', async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'troupe-key-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  writeFileSync(join(cwd, 'pass'), 'a passphrase for tests only', { mode: 0o600 })
  const troupe = (line: string) =>
    promisify(execFile)(process.execPath, ['--conditions=troupe-source', program, ...line.split(' ')], {
      cwd,
    })
  const login = { name: 'ada', password: 'a long enough password' }
  const serve = async (name: string) => {
    const { settings, ...apps } = await loadConfiguration(
      { data: join(cwd, name), http: '127.0.0.1:0', threads: '0' },
      {},
    )
    const config = { identity: { registration: 'user' } }
    return await startService({ ...serviceOptionsOf(settings, {}), ...apps, config })
  }
  const post = async ({ url }, route: string) => {
    const headers = { 'content-type': 'application/json' }
    return (await fetch(`${url}/api/v1/${route}`, { method: 'POST', headers, body: JSON.stringify(login) }))
      .status
  }
  {
    await using service = await serve('own')
    await eventually(() => expect(existsSync(join(cwd, keyOf('own')))).toBe(true))
    await troupe('backup empty --journal own/journal')
    expect(await post(service, 'register')).toBe(201)
  }
  await expect(troupe('backup keyless --journal own/journal')).rejects.toMatchObject({
    code: 1,
    stdout: expect.stringContaining('cannot restore logins'),
  })
  expect(existsSync(join(cwd, 'keyless/nodes'))).toBe(true)
  await troupe('backup whole --journal own/journal --passphrase-file pass')
  await expect(troupe('restore whole --journal elsewhere --passphrase-file pass')).rejects.toThrow(
    '--identity-key',
  )
  mkdirSync(join(cwd, 'stray/apps/identity'), { recursive: true })
  writeFileSync(join(cwd, keyOf('stray')), strayKey)
  await expect(troupe('restore whole --journal stray/journal --passphrase-file pass')).rejects.toThrow(
    'has another key',
  )
  expect(existsSync(join(cwd, 'stray/journal'))).toBe(false)
  await troupe('restore whole --journal new/journal --passphrase-file pass')
  await using restored = await serve('new')
  expect(await post(restored, 'login')).toBe(200)
})

test.each([
  ['replaced', (file) => writeFileSync(file, strayKey)],
  ['lost', (file) => rmSync(file)],
])('a continuous backup keeps the right key after the node has %s it', async (_, harm) => {
  const site = openSite()
  const first = await site.serve()
  await eventually(() => expect(existsSync(keyOf(first.data))).toBe(true))
  const key = readFileSync(keyOf(first.data), 'utf8')
  await first.save('first')
  await first.stop()
  harm(keyOf(first.data))
  const second = await site.serve(first.data)
  for (const note of ['second', 'third']) await second.save(note)
  expect(second.problems()).toEqual(['failing'])
  expect(await site.restoredNotes()).toMatchObject({ ada: 'third' })
  expect(readFileSync(keyOf((await site.restore()).data), 'utf8')).toBe(key)
})

test("a restore accepts a key that has replaced the backup's, and no other", async () => {
  const site = openSite()
  const service = await site.serve()
  await eventually(() => expect(existsSync(keyOf(service.data))).toBe(true))
  await service.save('first')
  const identityKey = site.newPath()
  writeFileSync(identityKey, strayKey)
  await expect(site.restore({ identityKey })).rejects.toMatchObject({ code: 'folder-occupied' })
  const successor = `${strayKey.trim()} replaces ${readFileSync(keyOf(service.data), 'utf8')}`
  writeFileSync(identityKey, successor)
  await site.restore({ identityKey })
  expect(readFileSync(identityKey, 'utf8')).toBe(successor)
})
