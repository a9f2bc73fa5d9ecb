// Serves the API and the apps' routes below a path of the user's own server, with that server's login.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { publishIfBug, referenceNote } from '../../../../runtime/faults/bug-reports.ts'
import { logOf } from '../../../apps/apps.ts'
import { fastifyCookie } from '@fastify/cookie'
import { inTime } from '../../../apps/access-decision.ts'
import { configInvalid } from '../../../apps/app-config.ts'
import { anonymous, operatorRoleNames } from '../../../commands/framework/access.ts'
import { intercept } from './intercept.ts'
import { mountedRequests } from './mounted-requests.ts'
import { serveUser } from './user-requests.ts'
import { userClient } from '../../../client/user-client.ts'
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import type { Server } from 'node:net'
import type { Caller } from '../../../commands/framework/access.ts'
import type { HttpContext } from '../http-context.ts'
import type { Mount, MountOptions } from './mount-options.ts'

/** How long a mount's `authenticate` may take. */
const authenticateMsMax = 10_000
/** These pages link to absolute paths, so they work only on the service's own address. */
const ownPages = /^\/(inspector(\/.*)?|login)?(\?|$)/

/** @throws {Fault} `config-invalid` */
export function mount(context: HttpContext, server: Server, options: MountOptions): Mount {
  checkOptions(options)
  const { path, authenticate, operatorRoles } = options
  const { listener } = context
  const adopt = (request: IncomingMessage): IncomingMessage => {
    request.url = request.url?.slice(path.length)
    mountedRequests.set(request, {
      path,
      identify:
        authenticate &&
        (async (token) =>
          isForeign(context, request)
            ? anonymous
            : await identify(context, { authenticate, operatorRoles }, request.headers, token)),
    })
    return request
  }
  intercept(server, {
    matches: ({ url = '' }) => url.startsWith(`${path}/`) && !ownPages.test(url.slice(path.length)),
    request: (request, response) => listener.handle(adopt(request), response),
    upgrade: (request, connection, head) => listener.upgrade(adopt(request), connection, head),
  })
  async function loginOf(
    pending: Parameters<Mount['readerFor']>[0],
  ): Promise<{ caller: Caller; request: object }> {
    const given = await pending
    const entries = Symbol.iterator in given ? [...given] : Object.entries(given)
    const headers = Object.fromEntries(entries.map(([name, value]) => [name.toLowerCase(), value]))
    const request = { headers, socket: {} }
    mountedRequests.set(request, {
      path,
      identify:
        authenticate && ((token) => identify(context, { authenticate, operatorRoles }, headers, token)),
    })
    return { request, caller: await context.authenticator.authenticate(context.tokenOf(request), request) }
  }
  return {
    readerFor(headers) {
      let login: ReturnType<typeof loginOf> | undefined
      return userClient(async (wanted) => {
        const { caller, request } = await (login ??= loginOf(headers))
        // A link from another site opens the host's page as its user, but must change nothing in that name.
        const isRefused =
          !wanted.route.startsWith('entities/') && isForeign(context, request as IncomingMessage)
        return await serveUser(context, isRefused ? anonymous : caller, wanted).catch((error: unknown) => {
          throw context.report(error, caller)
        })
      })
    },
  }
}

export function isForeign({ guard }: HttpContext, request: IncomingMessage): boolean {
  const { headers } = request
  // Another site's links and images send no Origin, and the server's cookie may not be SameSite=Strict.
  const isForeignLink = headers.origin === undefined && headers['sec-fetch-site'] === 'cross-site'
  return isForeignLink || !guard.trustsOrigin(request)
}

function checkOptions({ path, authenticate, operatorRoles = [], ...others }: MountOptions): void {
  if (!/^(\/[\w~-][\w.~-]*)+$/.test(path))
    throw configInvalid('mount.path', 'expected a path such as /troupe, without a final slash', {})
  if (authenticate !== undefined && typeof authenticate !== 'function')
    throw configInvalid('mount.authenticate', 'expected a function', {})
  if (
    !Array.isArray(operatorRoles) ||
    !operatorRoles.every((role: string) => operatorRoleNames.includes(role))
  )
    throw configInvalid('mount.operatorRoles', `expected a list of ${operatorRoleNames.join(', ')}`, {})
  const [unknown] = Object.keys(others)
  if (unknown !== undefined)
    throw configInvalid(`mount.${unknown}`, 'expected only path, authenticate and operatorRoles', {})
}

interface OwnLogin extends Pick<MountOptions, 'operatorRoles'> {
  readonly authenticate: NonNullable<MountOptions['authenticate']>
}

export async function identify(
  { node }: HttpContext,
  { authenticate, operatorRoles = [] }: OwnLogin,
  headers: IncomingHttpHeaders,
  token: string | undefined,
): Promise<Caller> {
  const cookies =
    headers.cookie === undefined
      ? (Object.create(null) as Record<string, string>)
      : fastifyCookie.parse(headers.cookie)
  const finding = Promise.try(() => authenticate({ headers, cookies, token })).catch((error: unknown) => {
    if (Fault.is(error)) throw error
    const reference = publishIfBug(error, 'request-failed')
    // The error of a session store is not for a visitor who has not even logged in.
    logOf(node, 'http').error(`"authenticate" failed: ${String(error)}${referenceNote(error)}`)
    throw new Fault('request-failed', 'Cannot check the login', {
      hint: "Retry, or see the server's log.",
      ...(reference !== undefined && { details: { reference } }),
    })
  })
  const user = await inTime(node.runtime.host.clock, authenticateMsMax, finding)
  if (user === undefined || user === null || user === false) return anonymous
  const { id, attributes, tenant } = user
  const roles = user.roles ?? []
  if (typeof id !== 'string' || id === '' || !Array.isArray(roles))
    throw new TypeError(
      '"authenticate" must return nothing, or a user whose id is text and whose roles are a list',
    )
  // The kind `user` would own the Troupe account of that name.
  const holding = (some: readonly string[]): Caller => ({ id, roles: some, kind: 'token', attributes })
  if (tenant !== undefined) return { ...holding(roles as readonly string[]), tenant }
  const { access } = node.apps
  const withheld = operatorRoleNames.filter((role) => !access.hasRole(holding(operatorRoles), role))
  const isGranted = (role: string): boolean => !withheld.some((one) => access.hasRole(holding([role]), one))
  return holding((roles as readonly string[]).filter(isGranted))
}
