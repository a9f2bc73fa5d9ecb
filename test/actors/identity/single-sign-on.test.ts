// What becomes of a login through a real OpenID provider when groups, rules and bans change.
import { ledger } from 'troupe/ledger'
import { expect, onTestFinished, test, vi } from 'vitest'
import { freePort } from '../../support/programs.ts'
import { serveInProcess } from '../../support/serve.ts'
import { temporaryFolder } from '../ledger/support.ts'
import { apiAudience, startProvider } from './openid-provider.ts'

vi.setConfig({ testTimeout: 60_000 })
const redirectUrl = 'http://localhost/oidc/callback'

async function start() {
  const provider = await startProvider(await freePort(), [redirectUrl])
  onTestFinished(provider.stop)
  const data = temporaryFolder()
  const settings = {
    oidcIssuer: provider.issuer,
    oidcClientId: 'troupe',
    oidcClientSecret: 'client secret',
    oidcAudience: apiAudience,
    oidcRedirectUrl: redirectUrl,
    oidcRoles: ['ops=admin', 'sales=view'],
  }
  const serve = (changes: object | null = {}) =>
    serveInProcess({
      data,
      apps: ['ledger'],
      config: { identity: changes ? { ...settings, ...changes } : {} },
    })
  return { provider, serve }
}

/** Keeps cookies, and follows no redirect. */
function browser() {
  const cookies = new Map<string, string>()
  const header = () => [...cookies].map((pair) => pair.join('=')).join('; ')
  const visit = async (url: string | URL, form?: Record<string, string>) => {
    const response = await fetch(url, {
      redirect: 'manual',
      headers: { cookie: header(), accept: 'text/html' },
      ...(form && { method: 'POST', body: new URLSearchParams(form) }),
    })
    for (const line of response.headers.getSetCookie()) {
      const [, name, value] = /^([^=]+)=([^;]*)/.exec(line)
      if (value === '') cookies.delete(name)
      else cookies.set(name, value)
    }
    return response
  }
  const follow = async (url: string | URL, form?: Record<string, string>) =>
    new URL((await visit(url, form)).headers.get('location'), url)
  return {
    header,
    visit,
    async logIn(service, login: string, next = '/') {
      let url = await follow(`${service.url}/oidc/login?${new URLSearchParams({ next })}`)
      for (const prompt of ['login', 'consent']) url = await follow(await follow(url), { prompt, login })
      return visit(`${service.url}/oidc/callback${(await follow(url)).search}`)
    },
  }
}

async function rolesOf(service, token: string) {
  const response = await service.fetch('/api/v1/session', { headers: { authorization: `Bearer ${token}` } })
  return (await response.json()).caller.roles
}

async function session(service, name: string) {
  const { headers } = await browser().logIn(service, name)
  return /=(ey[^;]+)/.exec(headers.getSetCookie().at(-1))[1]
}

test("a login has the roles of the user's latest groups under the current rules", async () => {
  const { provider, serve } = await start()
  await using service = await serve()
  const [ada, bob] = [await session(service, 'ada'), await session(service, 'bob')]
  expect(await rolesOf(service, ada)).toEqual(['admin'])
  provider.groups.ada = ['sales']
  await session(service, 'ada')
  expect(await rolesOf(service, ada)).toEqual(['view'])
  provider.groups.ada = ['<b>']
  const refused = await browser().logIn(service, 'ada')
  expect([refused.status, await refused.text()]).toEqual([
    403,
    expect.stringContaining('&#34;&#60;b>&#34;</p>'),
  ])
  expect([await rolesOf(service, ada), await rolesOf(service, bob)]).toEqual([[], ['admin']])
  expect(await ledger(service.node).entries({ subject: 'oidc:ada' })).toMatchObject([
    { kind: 'login', outcome: 'denied' },
  ])
  await service.stop()
  for (const [changes, roles] of [
    [{ oidcRoles: ['ops=view'] }, ['view']],
    [{ oidcIssuer: `${provider.issuer}/other` }, []],
    [null, []],
  ]) {
    await using restarted = await serve(changes)
    expect(await rolesOf(restarted, bob)).toEqual(roles)
  }
})

test('a ban suspends the logins and bearer tokens of one user', async () => {
  const { provider, serve } = await start()
  await using service = await serve()
  const tokens = [
    await session(service, 'ada'),
    await provider.accessToken('ada'),
    await provider.accessToken('bob'),
  ]
  const roles = () => Promise.all(tokens.map((token) => rolesOf(service, token)))
  const { id } = await service.call('token create', { name: 'ci', service: true }, tokens[0])
  expect(await service.call('user ban', { name: 'oidc:ada' })).toMatchObject({
    suspendedLogins: 1,
    serviceTokensStillValid: [id],
  })
  expect(await roles()).toEqual([[], [], ['admin']])
  expect(await (await browser().logIn(service, 'ada')).text()).toContain('is banned')
  expect(await service.call('user list')).toMatchObject([
    { name: 'oidc:ada', ban: 'no reason given' },
    { name: 'oidc:bob', ban: null },
  ])
  await service.call('user unban', { name: 'oidc:ada' })
  expect(await roles()).toEqual([['admin'], ['admin'], ['admin']])
})

test('returns to a local path in any script, however many logins were abandoned', async () => {
  await using service = await (await start()).serve()
  const tabs = browser()
  for (let count = 0; count < 50; count++) await tabs.visit(`${service.url}/oidc/login`)
  expect(tabs.header().length).toBeLessThan(7_000)
  const target = async (login) => /content="0;url=([^"]*)"/.exec(await (await login).text())[1]
  expect(await target(tabs.logIn(service, 'ada', '/ü?a=b c%2F#/d"'))).toBe('/%C3%BC?a=b%20c%2F#/d&#34;')
  expect(await target(browser().logIn(service, 'ada', '/\t/localhost'))).toBe('/')
})

test('names a wrong client secret, and an issuer with a wrong last slash', async () => {
  const { provider, serve } = await start()
  await using service = await serve({ oidcClientSecret: 'wrong', oidcIssuer: `${provider.issuer}/` })
  expect(await (await browser().logIn(service, 'ada')).text()).toMatch(/invalid_client|client authentication/)
  await expect(service.call('token list', {}, await provider.accessToken('ada'))).rejects.toThrow(
    'calls itself',
  )
})

test("the provider's back-channel logout ends a user's logins", async () => {
  const { provider, serve } = await start()
  await using service = await serve()
  const [ada, bob] = [await session(service, 'ada'), await session(service, 'bob')]
  await provider.logOut(service.url, 'ada')
  expect([await rolesOf(service, ada), await rolesOf(service, bob)]).toEqual([[], ['admin']])
})

test.each(['same', 'other'])(
  'a changed issuer is refused until it is accepted as the %s provider',
  async (kind) => {
    const [{ serve }, next] = [await start(), await start()]
    const idOf = async (service) => {
      const headers = { authorization: `Bearer ${await session(service, 'ada')}` }
      return (await (await service.fetch('/api/v1/session', { headers })).json()).caller.id
    }
    {
      await using before = await serve()
      expect(await idOf(before)).toBe('oidc:ada')
      await expect(before.call('oidc accept', { provider: kind })).rejects.toMatchObject({
        code: 'issuer-conflict',
      })
    }
    await using after = await serve({ oidcIssuer: next.provider.issuer })
    expect((await browser().logIn(after, 'ada')).status).toBe(403)
    await after.call('oidc accept', { provider: kind })
    expect(await idOf(after)).toMatch(kind === 'same' ? /^oidc:ada$/ : /^oidc:\w{12}:ada$/)
  },
)
