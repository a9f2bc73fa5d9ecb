// The identity key in `troupe backup`, with the folders and keys of real services.
import { execFile } from 'node:child_process'
import { copyFileSync, existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'
import { startService } from '../../../../node/service/start-service.ts'
import { serviceOptionsOf } from '../../../../node/service/settings.ts'
import { loadConfiguration } from '../../../../node/service/configuration.ts'
import { eventually } from '../../../support/readiness.ts'

const program = join(import.meta.dirname, '../../../../troupe.ts')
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
  await troupe('restore whole --journal new/journal --passphrase-file pass')
  await using restored = await serve('new')
  expect(await post(restored, 'login')).toBe(200)
})
