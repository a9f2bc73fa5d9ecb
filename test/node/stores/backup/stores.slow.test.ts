// The conditional writes of each kind of location, and S3 credentials from a web identity token.
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { folderStore } from '../../../../node/stores/backup/continuous/stores/folder-store.ts'
import { s3Store } from '../../../../node/stores/backup/continuous/stores/s3-store.ts'
import { startMockS3 } from './mock-s3.ts'

async function storeOf(kind: 'folder' | 'enforced' | 'bare' | 'ignored' | 'rejected') {
  if (kind !== 'folder') return s3Store('s3://bucket/shop', (await startMockS3(kind)).env)
  const folder = mkdtempSync(join(tmpdir(), 'troupe-store-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  return folderStore(folder)
}

test.each(['folder', 'enforced', 'bare', 'ignored', 'rejected'] as const)(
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

test.each(['folder', 'enforced', 'bare'] as const)(
  'lets one of several concurrent writes win: %s',
  async (kind) => {
    const store = await storeOf(kind)
    const version = await store.putIf('head', Buffer.from('0'), undefined)
    const results = await Promise.all(
      ['a', 'b', 'c', 'd'].map((text) =>
        store.putIf('head', Buffer.from(text), version).catch(() => undefined),
      ),
    )
    expect(results.filter(Boolean)).toEqual([(await store.get('head'))!.version])
  },
)

test('takes an empty variable for one that is not set', async () => {
  const { env } = await startMockS3()
  const names = [
    'ACCESS_KEY_ID',
    'SECRET_ACCESS_KEY',
    'SESSION_TOKEN',
    'PROFILE',
    'ENDPOINT_URL_STS',
    'REGION',
  ]
  const store = s3Store('s3://bucket/shop', {
    ...Object.fromEntries(names.map((name) => [`AWS_${name}`, ''])),
    ...env,
  })
  await store.put('head', Buffer.from('1'))
  expect(Buffer.from((await store.get('head'))!.bytes).toString()).toBe('1')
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
  const { sessions } = state
  await Promise.all([store.get('data/a'), store.list('data/'), store.get('data/b')])
  expect(state.sessions).toBe(sessions + 1)
  await expect(s3Store('s3://bucket/shop', { ...env, AWS_ROLE_ARN: 'other' }).get('a')).rejects.toThrow(
    /^Cannot assume the role other: STS returned 403 AccessDenied$/,
  )
})

test.each(['enforced', 'ignored'] as const)('survives a mishap at any request: %s', async (kind) => {
  const runs = (['reset', 'lost', 'torn', 'slow'] as const).flatMap((mishap) =>
    Array.from({ length: 11 }, async (_, before) => {
      const { env, state } = await startMockS3(kind)
      state.mishaps = [...Array.from({ length: before }, () => undefined), mishap]
      const store = s3Store('s3://bucket/shop', env)
      const first = await store.putIf('a/head', Buffer.from('one'), undefined)
      const version = await store.putIf('a/head', Buffer.from('two'), first)
      expect(await store.putIf('a/head', Buffer.from('late'), first)).toBeUndefined()
      expect(await store.get('a/head')).toEqual({ bytes: new TextEncoder().encode('two'), version })
      expect(await store.list('a/')).toEqual(new Map([['a/head', version]]))
    }),
  )
  await Promise.all(runs)
})

test.each(['enforced', 'ignored'] as const)('a repeated write yields to another writer: %s', async (kind) => {
  const { env, state, objects } = await startMockS3(kind)
  const store = s3Store('s3://bucket/shop', env)
  const version = await store.putIf('head', Buffer.from('one'), undefined)
  state.mishaps = kind === 'enforced' ? ['slow'] : [undefined, 'slow']
  const shift = state.mishaps.shift.bind(state.mishaps)
  state.mishaps.shift = () => {
    if (state.mishaps[0] === 'slow') objects.set('shop/head', Buffer.from('other'))
    return shift()
  }
  expect(await store.putIf('head', Buffer.from('two'), version)).toBeUndefined()
  expect(String(objects.get('shop/head'))).toBe('other')
})

test('waits for a store that takes one write a second for each name', async () => {
  const { env, state, objects } = await startMockS3()
  state.limitsWrites = true
  const store = s3Store('s3://bucket/shop', env)
  for (const text of ['one', 'two']) await store.put('head', Buffer.from(text))
  expect(String(objects.get('shop/head'))).toBe('two')
})

test("reports S3's own message at once for a refusal, and stops retrying at its signal", async () => {
  const { env, state } = await startMockS3()
  const wrong = { ...env, AWS_ACCESS_KEY_ID: 'wrong', AWS_SECRET_ACCESS_KEY: 'wrong' }
  await expect(s3Store('s3://bucket/shop', wrong).get('a')).rejects.toMatchObject({
    message: expect.stringContaining('The provided token is malformed'),
    hint: expect.stringContaining('credentials'),
  })
  expect(state.requests).toBe(1)
  state.mishaps = Array.from({ length: 20 }, () => 'slow')
  await expect(s3Store('s3://bucket/shop', env, AbortSignal.timeout(50)).get('a')).rejects.toThrow('timeout')
})

test('notices versions, and warns of an ignored endpoint', async () => {
  const { env, state } = await startMockS3()
  using warn = vi.spyOn(process, 'emitWarning').mockReturnValue()
  const store = s3Store('s3://bucket/shop', { ...env, AWS_ENDPOINT_URL_S3: 'http://127.0.0.1:1' })
  expect(warn).toHaveBeenCalledExactlyOnceWith(expect.stringContaining('ignores AWS_ENDPOINT_URL_S3'))
  for (const isVersioned of [false, true]) {
    state.isVersioned = isVersioned
    await store.put('a', Buffer.from('1'))
    expect(store.keepsVersions?.()).toBe(isVersioned)
  }
})
