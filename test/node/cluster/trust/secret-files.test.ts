// Passphrase files as they are mounted and saved, and retrying a failed join.
import { chmodSync, existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { expect, onTestFinished, test } from 'vitest'
import {
  keyOptions,
  systemTrustContext,
  withNewKey,
} from '../../../../node/commands/framework/trust-context.ts'
import { SystemClock } from '../../../../node/platform/system/system-clock.ts'
import { TrustFolder } from '../../../../node/cluster/trust/trust-folder.ts'

const context = {
  ...systemTrustContext(new SystemClock(), { stdin: Readable.from([]), env: {} }),
  scryptPower: 12,
}
const cluster = 'abcdefghijklmnop'
const passphrase = 'correct horse café'

function setUp(content: string | Buffer = passphrase, mode = 0o600) {
  const folder = mkdtempSync(join(tmpdir(), 'troupe-secret-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const passphraseFile = join(folder, 'passphrase')
  writeFileSync(passphraseFile, content)
  chmodSync(passphraseFile, mode)
  return { folder, passphraseFile, trust: join(folder, 'trust') }
}

test.each([0o400, 0o440, 0o444])('reads a read-only secret with a BOM and CRLF (mode %d)', async (mode) => {
  expect(await keyOptions(context, setUp(`\uFEFF${passphrase}\r\n`, mode))).toMatchObject({ passphrase })
})

test.each([0o644, 0o460, 0o666])('refuses a writable secret that others can read (mode %d)', async (mode) => {
  await expect(keyOptions(context, setUp(passphrase, mode))).rejects.toMatchObject({ code: 'key-exposed' })
})

test.each([
  ['UTF-8 with a BOM', Buffer.from(`\uFEFF${passphrase}`)],
  ['UTF-16', Buffer.from(`\uFEFF${passphrase}`, 'utf16le')],
  ['Latin-1', Buffer.from(passphrase, 'latin1')],
])('opens a folder that version 0.1.0 made from a file in %s', async (_, bytes) => {
  const paths = setUp(bytes)
  const options = await keyOptions(context, paths)
  await TrustFolder.make(paths.trust, cluster, { ...options, passphrase: bytes.toString('utf8') })
  expect((await TrustFolder.open(paths.trust, options)).cluster).toBe(cluster)
})

test('keeps a generated passphrase once it protects a folder, so that the same command can be retried', async () => {
  const { folder, trust } = setUp()
  const input = { folder, makePassphrase: join(folder, 'generated'), passphraseFile: undefined }
  await expect(withNewKey(context, input, () => Promise.reject(new Error('early')))).rejects.toThrow('early')
  expect(existsSync(input.makePassphrase)).toBe(false)
  const failing = withNewKey(context, input, async (options) => {
    await TrustFolder.make(trust, cluster, options)
    throw new Error('unreachable')
  })
  await expect(failing).rejects.toThrow('unreachable')
  expect(await withNewKey(context, input, (options) => TrustFolder.open(trust, options))).toMatchObject({
    cluster,
  })
})
