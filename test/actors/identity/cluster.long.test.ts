// Single sign-on, second factors, sign-out and workload identity on three real nodes, with a real provider and browser.
import { execFileSync } from 'node:child_process'
import { existsSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { SignJWT, UnsecuredJWT, decodeJwt, exportJWK, generateKeyPair } from 'jose'
import { afterAll, expect, test, vi } from 'vitest'
import { hasChromium, openInspector } from '../../support/browser.ts'
import { debianProgram, freePort } from '../../support/programs.ts'
import { adminToken, runCli, serveProcesses } from '../../support/serve.ts'
import { apiAudience, startProvider } from './openid-provider.ts'

vi.setConfig({ testTimeout: 600_000 })
const patient = { timeout: 120_000, interval: 300 }
const oathtool = debianProgram('oathtool')
const folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-identity-'))
const file = (name) => join(folder.path, name)
const spiffe = await generateKeyPair('ES256')
writeFileSync(
  file('bundle.json'),
  JSON.stringify({ keys: [{ ...(await exportJWK(spiffe.publicKey)), use: 'jwt-svid', kid: 'one' }] }),
)
const port = await freePort()
const identity = {
  oidcIssuer: `http://localhost:${port}`,
  oidcClientId: 'troupe',
  oidcClientSecret: 'client secret',
  oidcAudience: apiAudience,
  oidcRoles: ['ops=operate', 'ops=voter', 'cn=x,dc=y=view'],
  workloadKeys: file('bundle.json'),
  workloadRoles: ['spiffe://example.com/monitor/*=view'],
  workloadJoin: ['spiffe://example.com/node=local'],
}
const cluster = await serveProcesses({
  count: 3,
  apps: [join(import.meta.dirname, '../governance/bank-app.ts')],
  config: { identity, governance: { voters: [{ name: 'oidc:ada' }, { name: 'oidc:bob' }] } },
})
const [first, second, third] = cluster.nodes
const provider = await startProvider(
  port,
  cluster.nodes.map(({ url }) => `${url}/oidc/callback`),
)
afterAll(async () => {
  provider.stop()
  await cluster.stop()
  folder.remove()
})

const callerOf = async (token, node = second) =>
  (await (await node.fetch('/api/v1/session', { headers: { authorization: `Bearer ${token}` } })).json())
    .caller

test("accepts the provider's access tokens for this API only, with the roles of their groups", async () => {
  const token = await provider.accessToken('bob')
  expect(await callerOf(token)).toMatchObject({ id: 'oidc:bob', roles: ['operate', 'voter', 'view'] })
  const claims = { ...decodeJwt(token), sub: 'ada' }
  const [header, , signature] = token.split('.')
  for (const refused of [
    await provider.accessToken('bob', 'https://other.example.com'),
    await provider.accessToken('eve'),
    [header, Buffer.from(JSON.stringify(claims)).toString('base64url'), signature].join('.'),
    new UnsecuredJWT(claims).encode(),
  ])
    expect((await callerOf(refused)).kind).toBe('anonymous')
  const personal = await first.call('token create', { name: 'mine', role: ['view'] }, token)
  expect(await callerOf(personal.token)).toMatchObject({ id: 'oidc:bob', roles: ['view'] })
})

test('accepts JWT-SVIDs, and admits a node with one', async () => {
  const svid = (path, claims = {}) =>
    new SignJWT({
      sub: `spiffe://example.com/${path}`,
      aud: ['troupe'],
      exp: Date.now() / 1_000 + 900,
      ...claims,
    })
      .setProtectedHeader({ alg: 'ES256', kid: 'one', typ: 'JWT' })
      .sign(spiffe.privateKey)
  expect(await callerOf(await svid('monitor/a'))).toMatchObject({
    id: 'workload:spiffe://example.com/monitor/a',
    roles: ['view'],
  })
  for (const refused of [
    svid('other'),
    svid('node', { aud: 'db' }),
    svid('node', { exp: 1 }),
    svid('node', { exp: undefined }),
  ])
    expect((await callerOf(await refused)).kind).toBe('anonymous')
  await expect(first.call('workload join-token', {}, await svid('monitor/a'))).rejects.toThrow('may not join')
  const words = [
    'cluster',
    'join',
    file('new'),
    '-',
    '--via',
    third.url,
    '--make-passphrase',
    file('passphrase'),
  ]
  expect(await runCli(words, { input: await svid('node') })).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('joined'),
  })
})

test("signing out ends the administrator's session on every node", async () => {
  const start = async () => {
    const response = await first.fetch('/api/v1/session', {
      method: 'POST',
      body: JSON.stringify({ token: adminToken }),
    })
    return /=([^;]+)/.exec(response.headers.get('set-cookie'))[1]
  }
  const [ended, other] = [await start(), await start()]
  const kinds = (session) =>
    Promise.all(cluster.nodes.map(async (node) => (await callerOf(session, node)).kind))
  expect(await kinds(ended)).toEqual(Array(3).fill('system'))
  expect(
    (
      await second.fetch('/api/v1/session', {
        method: 'DELETE',
        headers: { authorization: `Bearer ${ended}` },
      })
    ).status,
  ).toBe(200)
  await expect.poll(() => kinds(ended), patient).toEqual(Array(3).fill('anonymous'))
  expect(await kinds(other)).toEqual(Array(3).fill('system'))
})

test.skipIf(!hasChromium || oathtool === undefined)(
  "enrols an authenticator in the browser, and takes each of oathtool's codes once",
  async () => {
    const account = { name: 'kim', password: 'correct horse' }
    await first.call('user create', account)
    await first.call('token rotate-key')
    await using browser = await openInspector(
      { url: first.url, token: (await second.call('login', account)).token },
      'account',
    )
    const { page } = browser
    await page.getByLabel('Your password').fill(account.password)
    await page.getByRole('button', { name: 'Add authenticator app' }).click()
    const secret = await page.getByLabel('Setup key').inputValue()
    const code = (when) =>
      execFileSync(oathtool, ['--totp', '-b', '-N', when, secret], { encoding: 'utf8' }).trim()
    await page.getByLabel('One-time code').fill(code('now'))
    await page.getByRole('button', { name: 'Confirm' }).click()
    const [recovery] = (await page.getByLabel('Recovery codes').inputValue()).split('\n')
    const login = { ...account, code: code('30 seconds') }
    const logins = await Promise.allSettled(cluster.nodes.map((node) => node.call('login', login)))
    expect(logins.filter(({ status }) => status === 'fulfilled')).toHaveLength(1)

    await page.context().clearCookies()
    await page.reload()
    await page.getByLabel('User name').fill(account.name)
    await page.getByLabel('Password').fill(account.password)
    await page.getByLabel('Password').press('Enter')
    await page.getByLabel('One-time code').fill(recovery)
    expect(await browser.axe()).toEqual([])
    await page.getByLabel('One-time code').press('Enter')
    await page.getByRole('button', { name: 'Remove second factor' }).waitFor()
    expect(browser.errors).toEqual([])
  },
)

test.skipIf(!hasChromium)(
  'an export proves offline who approved a command whose node was killed',
  async () => {
    await using browser = await openInspector({ url: first.url }, 'account')
    const { page } = browser
    // The provider's own pages link to a web font.
    await page.route(
      (url) => !['localhost', '127.0.0.1'].includes(url.hostname),
      (route) => route.abort(),
    )
    const logIn = async (name, next?: string) => {
      await page.context().clearCookies()
      await page.goto('about:blank')
      await browser.goto('account')
      if (next === undefined) await page.getByRole('button', { name: 'Use single sign-on' }).click()
      else await page.goto(`${first.url}/oidc/login?next=${next}`)
      await page.locator('[name=login]').fill(name)
      await page.locator('[name=password]').fill('any')
      await page.getByRole('button', { name: 'Sign-in' }).click()
      const callback = page.waitForRequest(/\/oidc\/callback/)
      await page.getByRole('button', { name: 'Continue' }).click()
      return (await callback).url()
    }
    const call = async (path, data) => {
      const response = await page.request.post(`${second.url}/api/v1/commands/${path}`, { data })
      expect(response.ok(), await response.text()).toBe(true)
      return response.json()
    }
    await logIn('eve')
    await page.getByText('no role is given').waitFor()
    const callback = await logIn('ada')
    await page.getByText('Signed in as oidc:ada. Roles: operate, voter.').waitFor()
    expect((await fetch(callback)).status).toBe(401)
    // The page after a login must get the session cookie with its own request.
    await logIn('ada', '/api/v1/roles')
    await page.getByText('creates proposals').waitFor()
    await browser.goto('account')
    const payload = { name: 'bank migrate', input: { file: file('runs'), hang: true } }
    const { id } = await call('proposal/create', { title: 'Migrate', kind: 'command', payload })
    await call('proposal/vote', { id, choice: 'yes' })
    await logIn('bob')
    await page.getByText('Signed in as oidc:bob').waitFor()
    const { key } = await first.call('ledger status')
    await call('proposal/vote', { id, choice: 'yes' })

    const runner = () =>
      cluster.nodes.find(
        ({ name }) => existsSync(file('runs')) && readFileSync(file('runs'), 'utf8') === `${name}\n`,
      )
    const victim = await vi.waitUntil(runner, patient)
    await victim.kill()
    const survivor = cluster.nodes.find((node) => node !== victim)
    const exported = await vi.waitFor(() => survivor.call('ledger export'), patient)
    writeFileSync(file('ledger.jsonl'), `${exported.join('\n')}\n`)
    await cluster.stop()

    const verify = () => runCli(['ledger', 'verify', file('ledger.jsonl'), '--key', key])
    expect(await verify()).toMatchObject({ code: 0 })
    const text = readFileSync(file('ledger.jsonl'), 'utf8')
    const entries = text
      .trim()
      .split('\n')
      .slice(1)
      .map((line) => JSON.parse(line))
    expect(
      entries.filter(
        ({ kind, actor }) =>
          /^(vote\.cast|bank migrate)$/.test(kind) || (kind === 'login' && actor.startsWith('oidc:')),
      ),
    ).toMatchObject([
      { kind: 'login', actor: 'oidc:ada', data: { email: 'ada@example.com', issuer: provider.issuer } },
      { kind: 'login', actor: 'oidc:ada', data: { email: 'ada@example.com', issuer: provider.issuer } },
      { kind: 'vote.cast', actor: 'oidc:ada', subject: expect.stringContaining(id), data: { choice: 'yes' } },
      { kind: 'login', actor: 'oidc:bob', data: { email: 'bob@example.com' } },
      { kind: 'vote.cast', actor: 'oidc:bob', subject: expect.stringContaining(id), data: { choice: 'yes' } },
      { kind: 'bank migrate', actor: `proposal:${id}`, node: victim.name, outcome: 'attempted' },
    ])
    writeFileSync(file('ledger.jsonl'), text.replaceAll('oidc:bob', 'oidc:eve'))
    expect((await verify()).code).not.toBe(0)
  },
)
