// The single sign-on guide against a real Keycloak: bearer tokens, a browser's login and back-channel logout.
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { hasChromium, openInspector } from '../../support/browser.ts'
import { freePort, keycloakBin } from '../../support/programs.ts'
import { launch } from '../../support/readiness.ts'
import { serveInProcess } from '../../support/serve.ts'

const bin = keycloakBin()
const audience = 'https://troupe.example.com'

test.skipIf(bin === undefined || !hasChromium)(
  'signs in and out through Keycloak',
  { timeout: 900_000 },
  async () => {
    const port = await freePort()
    const keycloak = `http://127.0.0.1:${port}`
    await using _ = await launch(
      [join(bin!, 'kc.sh'), 'start-dev', '--http-host=127.0.0.1', `--http-port=${port}`, '--db=dev-mem'],
      async (output) => output.includes('Listening on'),
      undefined,
      {
        JAVA_OPTS_APPEND: '-XX:TieredStopAtLevel=1',
        KC_BOOTSTRAP_ADMIN_USERNAME: 'admin',
        KC_BOOTSTRAP_ADMIN_PASSWORD: 'pw',
      },
      600_000,
    )
    const tokenOf = async (realm: string, client_id: string, username: string) => {
      const body = new URLSearchParams({
        grant_type: 'password',
        client_id,
        client_secret: 's3cret',
        username,
        password: 'pw',
      })
      const response = await fetch(`${keycloak}/realms/${realm}/protocol/openid-connect/token`, {
        method: 'POST',
        body,
      })
      expect(response.status).toBe(200)
      return ((await response.json()) as any).access_token as string
    }
    const administer = async (method: string, path: string, body?: object) => {
      const headers = {
        authorization: `Bearer ${await tokenOf('master', 'admin-cli', 'admin')}`,
        'content-type': 'application/json',
      }
      const response = await fetch(`${keycloak}/admin/realms${path}`, {
        method,
        headers,
        ...(body && { body: JSON.stringify(body) }),
      })
      const text = await response.text()
      expect(response.ok, text).toBe(true)
      return text === '' ? undefined : JSON.parse(text)
    }
    const identity = {
      oidcIssuer: `${keycloak}/realms/shop`,
      oidcClientId: 'troupe',
      oidcClientSecret: 's3cret',
      oidcAudience: audience,
      oidcGroupsClaim: 'realm_access.roles',
      oidcRoles: ['platform=admin'],
    }
    await using service = await serveInProcess({ config: { identity } })
    const client = { secret: 's3cret', directAccessGrantsEnabled: true, frontchannelLogout: false }
    const id = crypto.randomUUID()
    await administer('POST', '', {
      realm: 'shop',
      enabled: true,
      roles: { realm: [{ name: 'platform' }] },
      clients: [
        { ...client, clientId: 'unmapped' },
        {
          ...client,
          clientId: 'troupe',
          redirectUris: [`${service.url}/oidc/callback`],
          attributes: {
            'backchannel.logout.url': `${service.url}/oidc/backchannel-logout`,
            'backchannel.logout.session.required': 'true',
          },
          protocolMappers: [
            {
              name: 'audience',
              protocol: 'openid-connect',
              protocolMapper: 'oidc-audience-mapper',
              config: { 'included.custom.audience': audience, 'access.token.claim': 'true' },
            },
          ],
        },
      ],
      users: [
        {
          id,
          username: 'operator',
          enabled: true,
          email: 'operator@example.com',
          emailVerified: true,
          firstName: 'Test',
          lastName: 'Operator',
          credentials: [{ type: 'password', value: 'pw' }],
          realmRoles: ['default-roles-shop', 'platform'],
        },
      ],
    })

    const accounts = async (clientId: string) =>
      service.call('user list', { search: `oidc:${id}` }, await tokenOf('shop', clientId, 'operator'))
    await expect(accounts('unmapped')).rejects.toMatchObject({ code: expect.stringMatching(/^auth-/) })
    expect(await accounts('troupe')).toMatchObject([
      { name: `oidc:${id}`, profile: { name: 'Test Operator' } },
    ])

    const sessions = async (): Promise<string[]> =>
      (await administer('GET', `/shop/users/${id}/sessions`)).map((session) => session.id)
    await using browsers = new AsyncDisposableStack()
    const signIn = async () => {
      const earlier = await sessions()
      const { page } = browsers.use(await openInspector({ url: service.url }))
      await page.getByText('Use single sign-on').click()
      await page.locator('#username').fill('operator')
      await page.locator('#password').fill('pw')
      await page.locator('#kc-login').click()
      await page.getByText('Test Operator', { exact: true }).waitFor()
      const session = async () =>
        (await page.request.get(`${service.url}/api/v1/session`, { headers: { origin: service.url } })).text()
      expect(await session()).toContain(id)
      return { session, sid: (await sessions()).find((sid) => !earlier.includes(sid)) }
    }
    const [first, ...others] = [await signIn(), await signIn(), await signIn()]
    await administer('DELETE', `/shop/sessions/${first.sid}`)
    await expect.poll(first.session, { timeout: 30_000 }).not.toContain(id)
    for (const { session } of others) expect(await session()).toContain(id)

    // When Keycloak ends all of a user's sessions, it sends one logout token. With this option on, that token names
    // an arbitrary one of them, so the guide turns it off.
    const [stored] = await administer('GET', '/shop/clients?clientId=troupe')
    stored.attributes['backchannel.logout.session.required'] = 'false'
    await administer('PUT', `/shop/clients/${stored.id}`, stored)
    await administer('POST', `/shop/users/${id}/logout`)
    for (const { session } of others) await expect.poll(session, { timeout: 30_000 }).not.toContain(id)
  },
)
