// Serves the help desk with real logins. Users' ids are their names.
import { join } from 'node:path'
import { Fault, startService } from 'troupe'
import { connect } from 'troupe/client'
import { identity } from 'troupe/identity'
import { org } from './desk.ts'

export async function serveDesk(options: object = { temporary: true }) {
  const cleanup = new AsyncDisposableStack()
  const service = cleanup.use(
    await startService({
      apps: [join(import.meta.dirname, 'desk.ts')],
      threads: 0,
      log: false,
      http: { listen: '127.0.0.1:0', requestsPerSecondMax: 1e9 },
      ...options,
    }),
  )
  const { node, url } = service
  const logins = new Map<string, object>()
  const { provider } = node.apps.access
  const authenticate = provider.authenticate.bind(provider)
  // Hashing a password for each user would take most of the time.
  provider.authenticate = (token) => logins.get(token) ?? authenticate(token)

  function visitor(token: string | undefined) {
    const headers = { 'content-type': 'application/json', ...(token && { authorization: `Bearer ${token}` }) }
    const request = (path: string, init = {}) => fetch(`${url}${path}`, { ...init, headers })
    return { client: cleanup.use<any>(connect(url, { token })), headers, request }
  }

  return {
    node,
    url,
    token: service.token,
    anonymous: () => visitor(undefined),
    administrator: () => visitor(service.token),
    withToken: visitor,
    user(id: string, roles: string[] = []) {
      logins.set(id, { id, roles, kind: 'user' })
      return visitor(id)
    },
    async found(tenant: string, members: Record<string, string>) {
      const [first] = Object.keys(members)
      await node.apps.call('found', { tenant }, { caller: { id: first, roles: [], kind: 'user' } })
      for (const member of Object.entries(members)) await node.entity(org, tenant).ask('admit', member)
    },
    tokenOf: async (tenant: string, role: string) =>
      (await identity(node).tenantTokens(tenant).create({ name: 'ci', role })).token,
    [Symbol.asyncDispose]: () => cleanup.disposeAsync(),
  }
}

export const codeOf = (request: Promise<unknown>) =>
  request.then(
    () => 'ok',
    (error) => (Fault.is(error) ? error.code : String(error)),
  )
