// Key rotation, second factors and the settings of other issuers, on one node.
import { createHmac } from 'node:crypto'
import { decodeJwt, decodeProtectedHeader, SignJWT } from 'jose'
import { defineActor } from 'troupe'
import { clusterKey, identity, vault } from 'troupe/identity'
import { expect, test, vi } from 'vitest'
import { isCommonPassword } from '../../../actors/identity/common-passwords.ts'
import { spendCode } from '../../../actors/identity/totp.ts'
import { freePort } from '../../support/programs.ts'
import { serveInProcess } from '../../support/serve.ts'
import { codeOf } from '../governance/support.ts'
import { temporaryFolder } from '../ledger/support.ts'

vi.setConfig({ testTimeout: 60_000 })

test('refuses the passwords of a published list', async () => {
  const passwords = ['Liverpool', 'michelle1', 'chocolate', 'correct horse']
  expect(await Promise.all(passwords.map(isCommonPassword))).toEqual([true, true, true, false])
})

test('keeps tokens valid through rotations and a restart, until they are revoked', async () => {
  const data = temporaryFolder()
  await using before = await serveInProcess({ data })
  const tokens = []
  for (const name of ['a', 'b', 'c']) {
    tokens.push((await before.call('token create', { name, role: ['view'] })).token)
    await before.call('token rotate-key')
  }
  expect(new Set(tokens.map((token) => decodeProtectedHeader(token).kid)).size).toBe(3)
  expect(decodeJwt(tokens[2])).toMatchObject({
    aud: `troupe/${clusterKey(before.node).id}`,
    iat: expect.any(Number),
  })
  await before.stop()
  await using after = await serveInProcess({ data })
  const use = (token) => codeOf(after.call('service status', {}, token))
  expect(await Promise.all(tokens.map(use))).toEqual(Array(3).fill('accepted'))
  const withOldKey = new SignJWT(decodeJwt(tokens[2])).setProtectedHeader(decodeProtectedHeader(tokens[0]))
  expect(await use(await withOldKey.sign(clusterKey(after.node).derive('jwt')))).toBe('auth-required')
  expect(await after.call('token rotate-key', { revoke: true })).toMatchObject({ revoked: 3 })
  expect(await Promise.all(tokens.map(use))).toEqual(Array(3).fill('auth-required'))
})

test('returns every secret unchanged while the vault key rotates', async () => {
  await using service = await serveInProcess()
  const { node } = service
  const reader = await node.spawn(
    defineActor('reader', { on: { read: (self, name: string) => vault(self).get(name) } }),
    'reader',
  )
  const values = ['', 'да\n', '\ud800', 'x'.repeat(65_536)]
  for (const [round, value] of values.entries()) {
    await vault(node).set(`s${round}`, value)
    const rotation = service.call('secret rotate-key')
    for (const [index, expected] of values.slice(0, round + 1).entries())
      expect([await reader.ask('read', `s${index}`), await vault(node).get(`s${index}`)]).toEqual([
        expected,
        expected,
      ])
    expect(await rotation).toMatchObject({ secrets: round + 1 })
  }
  expect(await Promise.all(values.map((_, index) => reader.ask('read', `s${index}`)))).toEqual(values)
})

test('agrees with the vectors of RFC 6238', () => {
  const totp = { secret: Buffer.from('12345678901234567890').toString('hex'), recoveryHashes: [] }
  for (const [seconds, code] of [
    [59, '287082'],
    [1_111_111_109, '081804'],
    [1_234_567_890, '005 924'],
    [20_000_000_000, '353130'],
  ] as const) {
    const spent = spendCode(totp, code, seconds * 1_000)
    expect(spent.step).toBe(Math.floor(seconds / 30))
    expect(() => spendCode(spent, code, seconds * 1_000)).toThrow('has been used')
  }
})

test('takes a recovery code once, throttles wrong codes, and lets an administrator reset the factor', async () => {
  await using service = await serveInProcess()
  const account = { name: 'ada', password: 'correct horse' }
  await service.call('user create', account)
  const [own, other] = [
    (await service.call('login', account)).token,
    (await service.call('login', account)).token,
  ]
  expect(await codeOf(service.call('totp enroll', { password: 'wrong' }, own))).toBe('credentials-invalid')
  await service.call('totp enroll', { password: account.password }, own)
  expect(await codeOf(service.call('totp confirm', { code: 'abcdef' }, own))).toBe('credentials-invalid')
  const { replica } = service.node.apps.stateOf<any>('identity')
  const key = Buffer.from(replica.records.users.having('login ada')[0].totp.secret, 'hex')
  const { recoveryCodes } = await service.call(
    'totp confirm',
    { code: hotp(key, Math.floor(Date.now() / 30_000)) },
    own,
  )
  expect(await codeOf(service.call('token list', {}, other))).toBe('auth-required')
  expect(JSON.stringify(await identity(service.node).users())).not.toContain(key.toString('hex'))
  const login = (code?) => codeOf(service.call('login', { ...account, code }, ''))
  expect([await login(), await login(recoveryCodes[0].toLowerCase()), await login(recoveryCodes[0])]).toEqual(
    ['auth-code-required', 'accepted', 'credentials-invalid'],
  )
  expect(await codeOf(service.call('totp disable', { password: account.password }, own))).toBe(
    'auth-code-required',
  )
  expect(await Promise.all(Array.from({ length: 11 }, () => login('wrong')))).toContain('login-limited')
  await service.call('totp reset', { name: 'ada' })
  expect(await codeOf(service.call('login', account))).toBe('accepted')
})

function hotp(key: Buffer, counter: number): string {
  const mac = createHmac('sha1', key).update(counter.toString(16).padStart(16, '0'), 'hex').digest()
  return String(mac.readUInt32BE(mac[19] & 15) & 0x7f_ff_ff_ff)
    .padStart(6, '0')
    .slice(-6)
}

const oidc = { oidcIssuer: 'https://localhost', oidcClientId: 'troupe', oidcRoles: ['ops=view'] }

test.each([
  ['oidcIssuer', { ...oidc, oidcIssuer: 'http://login.invalid' }],
  ['oidcRoles', { ...oidc, oidcRoles: [] }],
  ['oidcRoles', { ...oidc, oidcRoles: ['ops=viewer'] }],
  ['workloadIssuer', { workloadKeys: 'keys.json', workloadRoles: ['ci=view'] }],
  ['workloadJoin', { workloadKeys: 'keys.json', workloadJoin: ['spiffe://a/b=initial'] }],
])('refuses an unusable %s', async (setting, config) => {
  await expect(serveInProcess({ config: { identity: config } })).rejects.toThrow(`identity.${setting}`)
})

test('starts while the provider is down, and says so at login', async () => {
  const config = { identity: { ...oidc, oidcIssuer: `http://127.0.0.1:${await freePort()}` } }
  await using service = await serveInProcess({ config })
  const response = await service.fetch('/oidc/login')
  expect([response.status, (await response.json()).error.code]).toEqual([503, 'issuer-unavailable'])
})
