// Finds the app's endpoint for a WebSocket, checks its client, and hands the socket to the app or to an entity.
import { compiled } from '../../../../runtime/definitions/definition.ts'
import { entityPath } from '../../../../runtime/contracts/entity-key.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { decide } from '../../../apps/access-decision.ts'
import { matchSocketPath } from '../../../apps/app-socket.ts'
import { socketPath } from '../../../client/protocol.ts'
import { anonymous } from '../../../commands/framework/access.ts'
import { roomEdgeOf } from '../../../features/rooms/room-edge.ts'
import { requestInvalid } from '../fault-status.ts'
import { identify, isForeign } from '../mount/mount.ts'
import { mountedRequests } from '../mount/mounted-requests.ts'
import { RawConnection } from '../rooms/raw-connection.ts'
import { emitInScope, tenantIn, withScope } from '../../../../runtime/cell/tenants/scope.ts'
import type { IncomingMessage } from 'node:http'
import type { WebSocket } from 'ws'
import type { AppContext } from '../../../apps/app-context.ts'
import type { AppSocket, EntitySocket, SocketParams } from '../../../apps/app-socket.ts'
import type { Admission, Caller } from '../../../commands/framework/access.ts'
import type { Recheck } from '../login/authenticator.ts'
import type { HttpContext } from '../http-context.ts'

export interface AcceptedSocket {
  readonly caller: Caller
  /** Undefined if the endpoint lists none. */
  readonly protocol: string | undefined
  /** The path of the entity that gets the socket, if any. */
  readonly entity?: string
  open(this: void, socket: WebSocket): void
}

interface Route {
  readonly pattern: string
  readonly endpoint: AppSocket | EntitySocket
  readonly params: SocketParams
  readonly app: AppContext
}

/** @throws {Fault} `route-unknown` `request-invalid` `rate-limited` `auth-required` `access-denied` */
export async function acceptSocket(
  context: HttpContext,
  request: IncomingMessage,
  url: URL,
): Promise<AcceptedSocket> {
  const { node, guard, authenticator, tokenOf, report } = context
  const route = findRoute(context, url.pathname)
  const { pattern, endpoint, params, app } = route
  useOwnLogin(context, request, url, route)
  const login = { token: tokenOf(request), request }
  const caller = await authenticator.authenticate(login.token, request)
  guard.checkRate(caller, request)
  const protocol = chooseProtocol(endpoint.protocols, request)
  if (!('entity' in endpoint)) {
    const { tenants, access } = node.apps
    const wanted = { action: `socket ${pattern}`, role: endpoint.role }
    const authorize = async (now: Caller): Promise<Admission> => {
      if (tenants?.takesTenant(endpoint) === true)
        return await tenants.admit(now, params['tenant'] ?? url.searchParams.get('tenant'), wanted)
      await access.authorize(now, wanted)
      return { caller: now, scope: tenants?.fixedScope(app.name, endpoint) }
    }
    const { caller: admitted, scope } = await authorize(caller)
    const open = (socket: WebSocket): void => {
      if (scope !== undefined) emitInScope(socket, scope)
      const opened = { caller: admitted, url, params, app, ...(scope && { tenant: tenantIn(scope) }) }
      socket.on(
        'close',
        authenticator.watch(login, caller, () => socket.terminate(), authorize),
      )
      Promise.try(() => withScope(scope, () => endpoint.open(socket, opened))).catch((error: unknown) =>
        socket.close(1011, report(error).code),
      )
    }
    return { caller, protocol, open }
  }
  const definition = compiled(endpoint.entity)
  const path = entityPath(definition, params['key'])
  const authorize: Recheck = (now) => decide(node, { caller: now, operation: 'presence', path })
  await authorize(caller)
  const edge = await roomEdgeOf(node)
  const open = (socket: WebSocket): void => {
    const connection = new RawConnection(socket, context, {
      definition,
      link: edge.linkTo(path),
      caller,
      hasOwnLogin: endpoint.authenticate !== undefined,
      params,
      // An endpoint's own login may be as costly as a password hash, so it is only repeated periodically.
      confirmLogin: () =>
        endpoint.authenticate === undefined ? authenticator.confirm(login, caller) : Promise.resolve(),
    })
    connection.listen()
    socket.on(
      'close',
      authenticator.watch(login, caller, (fault) => connection.failed(fault), authorize),
    )
  }
  return { caller, protocol, entity: path, open }
}

/** A fixed path takes precedence over patterns, and an earlier pattern over a later one. */
function findRoute({ node }: HttpContext, path: string): Route {
  let routes: Route[]
  try {
    routes = node.apps.running.flatMap(({ spec, context: app }) =>
      Object.entries(spec.sockets ?? {}).flatMap(([pattern, endpoint]) => {
        const params = matchSocketPath(pattern, path)
        return params === undefined ? [] : { pattern, endpoint, params, app }
      }),
    )
  } catch {
    throw requestInvalid('its URL is malformed')
  }
  const route = routes.find(({ pattern }) => pattern === path) ?? routes[0]
  if (route !== undefined) return route
  throw new Fault('route-unknown', 'There is no WebSocket at this path', {
    hint: `Connect to ${socketPath}.`,
  })
}

/** The endpoint's login decides alone for this request, as a mount's does. */
function useOwnLogin(
  context: HttpContext,
  request: IncomingMessage,
  url: URL,
  { endpoint, params, app }: Route,
): void {
  const { authenticate } = endpoint
  if (authenticate === undefined) return
  const key = params['key'] ?? ''
  let previous: Caller | undefined
  mountedRequests.set(request, {
    path: mountedRequests.get(request)?.path ?? '',
    identify: async (token) =>
      (previous = isForeign(context, request)
        ? anonymous
        : await identify(
            context,
            {
              authenticate: ({ headers, cookies }) =>
                authenticate({
                  headers,
                  cookies,
                  url,
                  params,
                  key,
                  app,
                  previous: previous?.kind === 'anonymous' ? undefined : previous,
                }),
            },
            request.headers,
            token,
          )),
  })
}

function chooseProtocol(
  protocols: readonly string[] | undefined,
  { headers }: IncomingMessage,
): string | undefined {
  if (protocols === undefined || protocols.length === 0) return undefined
  const offered = new Set(headers['sec-websocket-protocol']?.split(',').map((name) => name.trim()))
  const chosen = protocols.find((name) => offered.has(name))
  if (chosen === undefined) throw requestInvalid(`it offers none of the subprotocols ${protocols.join(', ')}`)
  return chosen
}
