// The accounts of people who sign in through a provider, with the token shapes of common providers.
import { expect, onTestFinished, test, vi } from 'vitest'
import { services } from '../../../actors/identity/services.ts'
import { serveInProcess } from '../../support/serve.ts'
import { codeOf } from '../governance/support.ts'
import { shapedProvider } from './shaped-provider.ts'

vi.setConfig({ testTimeout: 60_000 })
const [groups, email] = [['staff'], 'ada@example.com']
const verified = { email, email_verified: true }
const ada = { sub: 'Ada', groups }
const okta = {
  id: { ver: 1, sub: '00u1', email },
  info: { ...verified, groups },
  access: { ver: 1, sub: email, uid: '00u1', cid: 'shop', groups },
}
const entra = { ver: '2.0', tid: 't', oid: 'o-1', groups }
const auth0 = { sub: 'auth0|1', 'https://example.com/roles': groups }
const linked = [
  ['Okta', okta, 'basic', 'groups'],
  [
    'Entra',
    { id: { ...entra, sub: 'Web', email, xms_edov: true }, access: { ...entra, sub: 'Api' } },
    'post',
    'groups',
  ],
  ['Auth0', { id: { ...auth0, ...verified }, access: auth0 }, 'post', 'https://example.com/roles'],
  [
    'Keycloak',
    { id: { sub: 'f3', ...verified }, access: { sub: 'f3', realm_access: { roles: groups } } },
    'basic',
    'realm_access.roles',
  ],
] as const

async function start(settings = {}, { method = 'basic', apps = [] } = {}) {
  const provider = await shapedProvider(method)
  onTestFinished(provider.stop)
  const identity = { ...provider.settings, oidcRoles: ['staff=view'], ...settings }
  const service = await serveInProcess({ apps, config: { identity } })
  onTestFinished(service.stop)
  const callerOf = async (token: string) => service.node.apps.access.provider.authenticate(token)
  return {
    ...service,
    callerOf,
    sign: provider.sign,
    clientId: identity.oidcClientId,
    call: (name, input?, token?) => service.call(name, input, token),
    logIn: (shape) => provider.logIn(service.url, shape),
    ids: (tokens: string[]) => Promise.all(tokens.map(async (token) => (await callerOf(token))?.id)),
  }
}

test.each(linked.flatMap((row) => [['login', ...row] as const, ['bearer token', ...row] as const]))(
  'gives one account to someone first seen with a %s of %s',
  async (first, _, shape, method, oidcGroupsClaim) => {
    const { call, callerOf, ids, logIn, sign } = await start({ oidcGroupsClaim }, { method })
    const bearer = await sign(shape.access)
    if (first !== 'login') await ids([bearer, bearer, bearer])
    const login = await logIn(shape)
    const tokens = [login, bearer, (await call('token create', { name: 'ci' }, login)).token]
    const { name } = await call('user grant', { name: `oidc:${shape.id.sub}`, role: 'operate' })
    for (const token of tokens)
      expect(await callerOf(token)).toMatchObject({
        id: name,
        roles: ['view', 'operate'],
        attributes: { email },
      })
    expect(await call('user list')).toMatchObject([{ name, profile: { email }, groupRoles: ['view'] }])
    await call('user ban', { name: `oidc:${shape.access.sub}` })
    expect(await ids(tokens)).toEqual(Array(3).fill(undefined))
    await call('user unban', { name })
    expect(await ids(tokens)).toEqual(Array(3).fill(name))
  },
)

test('logs in with the defaults of Google', async () => {
  const { ids, logIn } = await start(
    { oidcGroupsClaim: 'hd', oidcRoles: ['example.com=view'] },
    { method: 'undecoded' },
  )
  expect(await ids([await logIn({ id: { sub: '1081', hd: 'example.com', ...verified } })])).toEqual([
    'oidc:1081',
  ])
})

test.each([{ oidcGroupsClaim: 'email', oidcRoles: [`${email}=admin`] }, { oidcIdClaim: 'email' }])(
  'grants nothing for an unverified address with %j',
  async (settings) => {
    const { call, callerOf, logIn, sign } = await start(settings)
    for (const email_verified of [false, 'false', undefined]) {
      const id = { ...ada, email, email_verified }
      await expect(logIn({ id, access: id })).rejects.toThrow('verified')
      expect(await callerOf(await sign(id))).toBeUndefined()
    }
    expect(await call('user list')).toEqual([])
    expect(await callerOf(await logIn({ id: { ...ada, ...verified } }))).toMatchObject({ kind: 'user' })
  },
)

test('keeps people apart who share a login name, an address or a spelling', async () => {
  const { call, ids, sign } = await start()
  const people = [
    okta.access,
    { ...okta.access, uid: '00u2' },
    { ...ada, ...verified, uid: '00u1' },
    { ...ada, ...verified, sub: 'ada' },
  ]
  const names = []
  for (const claims of people) names.push(...(await ids([await sign(claims)])))
  expect(names).toEqual(['oidc:00u1', 'oidc:00u2', 'oidc:Ada', 'oidc:ada'])
  for (const name of ['oidc:typo', 'OIDC:Ada', 'ada'])
    expect(await codeOf(call('user ban', { name }))).toBe('user-unknown')
  expect(await call('user list', { search: 'OIDC:A', limit: 2 })).toMatchObject([
    { name: 'oidc:00u1' },
    { name: 'oidc:Ada' },
  ])
})

test('ends grants and personal tokens with the last group, and starts afresh after a removal', async () => {
  const { call, callerOf, logIn, sign } = await start({ oidcRoles: ['staff=view', 'ops=admin'] })
  await logIn({ id: { ...ada, groups: ['ops'] } })
  const { token } = await call('token create', { name: 'ci' }, await sign(ada))
  expect((await callerOf(token)).roles).toEqual(['view'])
  const name = 'oidc:Ada'
  await call('user grant', { name, role: 'operate' })
  expect(await codeOf(call('user password', { name, password: 'correct horse' }))).toBe('password-invalid')
  expect(await codeOf(call('login', { name, password: 'correct horse' }))).toBe('credentials-invalid')
  await expect(logIn({ id: { ...ada, groups: [] } })).rejects.toThrow('no role')
  await callerOf(await sign(ada))
  expect(await callerOf(token)).toBeUndefined()
  await call('user remove', { name })
  expect(await callerOf(await logIn({ id: ada }))).toMatchObject({
    roles: ['view'],
    attributes: { generation: 1 },
  })
  expect(await callerOf(token)).toBeUndefined()
})

test('shows chosen claims to policies, and writes nothing for a known bearer token', async () => {
  const { call, logIn, sign, node } = await start({ oidcClaims: ['org.team', 'odd'] })
  const policy = `permit (principal, action, resource) when { principal.email == "${email}" && principal.claims["org.team"] == "hr" };`
  await call('policy set', { name: 'hr', policy })
  const id = { ...ada, ...verified, org: { team: 'hr' }, odd: [0.5, null, {}], other: 1 }
  const [login, bearer] = [await logIn({ id }), await sign(ada)]
  const { version } = services(node).replica
  for (const token of [login, bearer])
    expect((await call('user list', {}, token))[0].profile.claims).toEqual({ 'org.team': 'hr', odd: id.odd })
  expect(services(node).replica.version).toBe(version)
  expect(await call('policy check', { user: 'oidc:Ada', action: 'user list' })).toMatchObject({
    isAllowed: true,
  })
  await logIn({ id: { ...id, org: { team: 'sales' } } })
  expect(await codeOf(call('user list', {}, login))).toBe('access-denied')
  await expect(logIn({ id: { ...id, odd: 'x'.repeat(9_000) } })).rejects.toThrow('more than 8192')
})

test('an account keeps the logins, bans, voters and policies of all its subjects', async () => {
  const { call, ids, logIn, sign } = await start({ oidcRoles: ['staff=voter'] }, { apps: ['governance'] })
  const [name, tokens] = [`oidc:${email}`, [await logIn(okta), await sign(okta.access)]]
  expect(await ids(tokens)).toEqual(['oidc:00u1', 'oidc:00u1'])
  await call('voter add', { name })
  await call('policy set', {
    name: 'p',
    policy: `forbid (principal == User::"${name}", action == Action::"role list", resource);`,
  })
  await call('user ban', { name })
  expect([await ids([tokens[1]]), await ids([tokens[0]])]).toEqual([[undefined], [undefined]])
  expect(await call('user list')).toMatchObject([{ subjects: ['oidc:00u1', name], ban: 'no reason given' }])
  await call('user unban', { name })
  expect(await ids(tokens)).toEqual(['oidc:00u1', 'oidc:00u1'])
  expect(await codeOf(call('role list', {}, tokens[0]))).toBe('access-denied')
  const { id } = await call('proposal create', { title: 'Freeze' })
  expect((await call('proposal vote', { id, choice: 'yes' }, tokens[0])).ballots).toMatchObject([
    { voter: name },
  ])
})

test('ends only the logins that a valid logout token names', async () => {
  const { url, ids, logIn, sign, clientId } = await start()
  const events = { 'http://schemas.openid.net/event/backchannel-logout': {} }
  const tokens = await Promise.all(
    [{ sid: 'a' }, { sid: 'b' }, {}, { sub: 'bob' }].map((more) => logIn({ id: { ...ada, ...more } })),
  )
  const logOut = async (claims) => {
    const body = new URLSearchParams({
      logout_token: await sign({ aud: clientId, events, sub: 'Ada', ...claims }),
    })
    const { status } = await fetch(`${url}/oidc/backchannel-logout`, { method: 'POST', body })
    return [status, (await ids(tokens)).map((id) => (id ? 'x' : '-')).join('')]
  }
  for (const wrong of [
    { aud: 'other' },
    { iss: 'other' },
    { events: {} },
    { nonce: 'n' },
    { sub: undefined },
    { exp: 1 },
  ])
    expect(await logOut(wrong)).toEqual([400, 'xxxx'])
  expect(await logOut({ iat: 1 })).toEqual([200, 'xxxx'])
  expect(await logOut({ sub: undefined, sid: 'a' })).toEqual([200, '-xxx'])
  expect(await logOut({ sid: 'c' })).toEqual([200, '-x-x'])
  expect(await logOut({})).toEqual([200, '---x'])
  expect(await ids([await sign({ ...ada, events })])).toEqual([undefined])
})

test('lets a teacher manage a pupil who signed in through the provider, but not a colleague', async () => {
  const { call, logIn } = await start(
    { oidcRoles: ['*=user', '*=player', 'staff=teacher'] },
    { apps: ['academy'] },
  )
  const teacher = await logIn({ id: ada })
  const { code } = await call('academy class create', { name: 'seven' }, teacher)
  for (const id of [{ sub: 'Kim' }, { sub: 'bob', groups }])
    await call('academy class join', { code }, await logIn({ id }))
  expect(await codeOf(call('academy pupil remove', { name: 'oidc:bob' }, teacher))).toBe('owner-denied')
  expect(await call('academy pupil remove', { name: 'oidc:Kim' }, teacher)).toMatchObject({
    removed: 'oidc:Kim',
  })
})
