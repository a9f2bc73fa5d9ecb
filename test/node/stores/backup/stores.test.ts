// The conditional writes of each kind of location, and S3 credentials from a web identity token.
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { folderStore } from '../../../../node/stores/backup/continuous/stores/folder-store.ts'
import { s3Store } from '../../../../node/stores/backup/continuous/stores/s3-store.ts'
import { startMockS3 } from './mock-s3.ts'

async function storeOf(kind: 'folder' | 'enforced' | 'ignored' | 'rejected') {
  if (kind !== 'folder') return s3Store('s3://bucket/shop', (await startMockS3(kind)).env)
  const folder = mkdtempSync(join(tmpdir(), 'troupe-store-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  return folderStore(folder)
}

test.each(['folder', 'enforced', 'ignored', 'rejected'] as const)(
  'refuses an outdated write: %s',
  async (kind) => {
    const store = await storeOf(kind)
    const first = await store.putIf('head', Buffer.from('1'), undefined)
    expect(await store.putIf('head', Buffer.from('x'), undefined)).toBeUndefined()
    const second = await store.putIf('head', Buffer.from('2'), first)
    expect(await store.putIf('head', Buffer.from('x'), first)).toBeUndefined()
    expect(await store.get('head')).toMatchObject({ version: second })
    await store.remove('head')
    expect(await store.putIf('head', Buffer.from('x'), second)).toBeUndefined()
    await store.put('head', Buffer.from('3'))
  },
)

test.each(['folder', 'enforced'] as const)('lets one of several concurrent writes win: %s', async (kind) => {
  const store = await storeOf(kind)
  const version = await store.putIf('head', Buffer.from('0'), undefined)
  const results = await Promise.all(
    ['a', 'b', 'c', 'd'].map((text) =>
      store.putIf('head', Buffer.from(text), version).catch(() => undefined),
    ),
  )
  expect(results.filter(Boolean)).toEqual([(await store.get('head'))!.version])
})

test('breaks the lock of a killed writer', async () => {
  const store = await storeOf('folder')
  mkdirSync(join(store.location, 'head.lock'))
  writeFileSync(join(store.location, 'head.lock/killed.new'), 'x')
  expect(await store.putIf('head', Buffer.from('1'), undefined)).toBeDefined()
  expect(readdirSync(store.location)).toEqual(['head'])
})

test('renews expiring keys with the current token, and reports a refusal without the token', async () => {
  const { env, state, tokenFile } = await startMockS3()
  const store = s3Store('s3://bucket/shop', env)
  state.sessionMs = 60_000
  await store.put('data/a', Buffer.from('1'))
  writeFileSync(tokenFile, 'second.jwt.token')
  state.sessionMs = 3_600_000
  await Promise.all([store.get('data/a'), store.list('data/'), store.get('data/b')])
  expect(state.sessions).toBe(2)
  await expect(s3Store('s3://bucket/shop', { ...env, AWS_ROLE_ARN: 'other' }).get('a')).rejects.toThrow(
    /^Cannot assume the role other: STS returned 403 AccessDenied$/,
  )
})
