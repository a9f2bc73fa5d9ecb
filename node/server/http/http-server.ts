// Assembles the Fastify server: request checks, error responses, the API and the apps' routes.
import { changeRefused } from '../../features/work-hold.ts'
import { hidingNested } from '../../../runtime/faults/nested-faults.ts'
import { fastifyCookie } from '@fastify/cookie'
import { fastify } from 'fastify'
import { escapeText } from '../../../runtime/faults/escape.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { addSecurityHeaders } from './routes/security-headers.ts'
import { ActorGateway } from './actor-gateway.ts'
import { faultReporter } from './fault-report.ts'
import { addApiRoutes } from './routes/api-routes.ts'
import { addBodyLimits } from './limits/body-limits.ts'
import { requestNameLengthMax } from './client-message.ts'
import { faultHeaders, statusOf, toFault } from './fault-status.ts'
import { addHealthRoutes } from './routes/health-routes.ts'
import { bodyBytesMaxDefault, proxyHopsOf } from './http-options.ts'
import { LiveGateway } from './live/live-gateway.ts'
import { mount } from './mount/mount.ts'
import { mountedRequests } from './mount/mounted-requests.ts'
import { RequestGuard } from './limits/request-guard.ts'
import { addSessionRoutes } from './routes/session-routes.ts'
import { OtherReleases } from './other-releases.ts'
import { SocketServer } from './sockets/socket-server.ts'
import { countRoutes } from './routes/counted-routes.ts'
import { admitToTenant, scopeRoutes } from './routes/tenant-routes.ts'
import { allTenants, withScope } from '../../../runtime/cell/tenants/scope.ts'
import type { Server } from 'node:net'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import type { Caller } from '../../commands/framework/access.ts'
import type { FrontEnd } from '../front-end/front-end.ts'
import type { HttpContext } from './http-context.ts'
import type { Mount, MountOptions } from './mount/mount-options.ts'

export type HttpDeps = Pick<
  HttpContext,
  'node' | 'options' | 'version' | 'listener' | 'authenticator' | 'nodeUrls' | 'clients' | 'traces'
> & {
  /** The other origins whose pages may call the API. */
  readonly origins: () => readonly string[]
  readonly frontEnd: FrontEnd | undefined
}

export interface HttpServer {
  readonly sockets: SocketServer
  readonly mount: (server: Server, options: MountOptions) => Mount
  close(): Promise<void>
}

/** Starts serving a node's API on a bound listener. */
export async function openHttpServer(deps: HttpDeps): Promise<HttpServer> {
  const { listener, options } = deps
  const http: FastifyInstance = fastify({
    bodyLimit: options.bodyBytesMax ?? bodyBytesMaxDefault,
    trustProxy: proxyHopsOf(options) > 0 && ((_, hop) => hop < proxyHopsOf(options)),
    routerOptions: { maxParamLength: requestNameLengthMax },
    pluginTimeout: 0,
    frameworkErrors: (error, _, reply) => sendFault(reply, toFault(error)),
  })
  const context = createContext(http, deps)
  deps.traces?.observe(http)
  await http.register(fastifyCookie, { hook: false })
  await addCors(http, deps)
  addRequestChecks(http, context)
  addBodyLimits(http)
  http.setErrorHandler((error, request, reply) =>
    sendFault(reply, context.report(error, request.caller, deps.traces?.ofRequest(request))),
  )
  http.setNotFoundHandler(async (request, reply) => {
    if ((await deps.frontEnd?.(reply)) !== true) sendNoRoute(http, request, reply)
    return await reply
  })
  addHealthRoutes(http, context)
  addSessionRoutes(http, context)
  await http.register((api) => addApiRoutes(api, context), { prefix: '/api/v1' })
  await http.register((scope) => addAppRoutes(scope, context))
  await http.ready()
  const sockets = new SocketServer(context)
  listener.serve((request, response) => http.routing(request, response))
  return {
    sockets,
    mount: (server, mountOptions) => mount(context, server, mountOptions),
    async close() {
      sockets.close()
      await http.close()
    },
  }
}

function createContext(http: FastifyInstance, deps: HttpDeps): HttpContext {
  const { node, options, listener } = deps
  const guard = new RequestGuard(options, deps.origins, node.runtime.host.clock)
  const gateway = new ActorGateway(node)
  // Browsers share cookies between ports. Nodes of one cluster should; unrelated services should not.
  const cookieName = `troupe_${node.cluster?.id.replaceAll(/\W/g, '').slice(-12) ?? new URL(listener.url).port}`
  const report = faultReporter(deps)
  gateway.otherReleases = node.cluster && new OtherReleases({ node, gateway, listener, report })
  const context: HttpContext = {
    ...deps,
    otherReleases: gateway.otherReleases,
    guard,
    cookieName,
    gateway,
    live: new LiveGateway(node),
    tokenOf(request) {
      const { authorization = '', cookie } = request.headers
      if (/^bearer /i.test(authorization)) return authorization.slice('bearer '.length).trim()
      if (mountedRequests.get(request)?.identify !== undefined) return undefined
      return cookie !== undefined && guard.trustsOrigin(request)
        ? http.parseCookie(cookie)[cookieName]
        : undefined
    },
    report,
  }
  return context
}

async function addCors(http: FastifyInstance, { node, origins, frontEnd }: HttpDeps): Promise<void> {
  if (origins().length === 0 && (frontEnd === undefined || node.cluster === undefined)) return
  const { fastifyCors } = await import('@fastify/cors')
  const isOpen = origins().includes('*')
  await http.register(fastifyCors, {
    origin: isOpen ? '*' : (_, respond) => respond(null, [...origins()]),
    credentials: !isOpen,
    methods: [...methods],
  })
}

/** Runs before the body is read. It stays synchronous where it can, because every request pays for it. */
function addRequestChecks(http: FastifyInstance, { node, guard, authenticator, tokenOf }: HttpContext): void {
  const { tenants } = node.apps
  // A request must not inherit the tenant of an earlier one on its connection.
  if (tenants !== undefined) http.addHook('onRequest', (_, __, proceed) => withScope(allTenants, proceed))
  const admit = (request: FastifyRequest, caller: Caller): Promise<void> | undefined => {
    const { role = 'admin', tenant, rateLimit, url } = request.routeOptions.config
    request.caller = caller
    if (rateLimit !== false) guard.checkRate(caller, request.raw)
    const takesTenant = tenants?.takesTenant({ role, tenant }) === true
    if ((role === 'public' && !takesTenant) || request.is404) return undefined
    const access = { action: `route ${request.method === 'HEAD' ? 'GET' : request.method} ${url}`, role }
    return takesTenant ? admitToTenant(tenants, request, access) : node.apps.access.authorize(caller, access)
  }
  http.decorateRequest('caller')
  http.addHook('onRequest', (request, reply, proceed) => {
    reply.header('x-content-type-options', 'nosniff')
    guard.checkSource(request.raw)
    const caller = authenticator.authenticate(tokenOf(request.raw), request.raw)
    const pending =
      caller instanceof Promise ? caller.then((found) => admit(request, found)) : admit(request, caller)
    if (pending === undefined) proceed()
    else
      pending.then(
        () => proceed(),
        (error: unknown) => proceed(toFault(error)),
      )
  })
}

/** Their routes slow down and fail with the node that they inspect. */
const monitoringApps: ReadonlySet<string> = new Set(['inspector', 'telemetry'])

async function addAppRoutes(http: FastifyInstance, { node, options }: HttpContext): Promise<void> {
  addSecurityHeaders(http, options.corsOrigins ?? [])
  for (const { spec, context } of node.apps.running) {
    await http.register(async (scope) => {
      if (!monitoringApps.has(spec.name)) countRoutes(scope, node.runtime.host.operations)
      if (node.isHoldingWork && !monitoringApps.has(spec.name))
        scope.addHook('onRequest', ({ method, caller }, _, proceed) => {
          const isAllowed =
            ['GET', 'HEAD', 'OPTIONS'].includes(method) || node.apps.access.hasRole(caller, 'operate')
          proceed(isAllowed ? undefined : changeRefused())
        })
      scope.addHook('onRoute', (route) => void (route.handler = hidingNested(route.handler)))
      if (node.apps.tenants !== undefined) scopeRoutes(scope, node.apps.tenants, spec.name)
      const added: unknown = spec.routes?.(scope, context)
      // A returned Fastify instance is a thenable that must not be awaited here.
      if (added instanceof Promise) await added
    })
  }
}

const methods = ['GET', 'POST', 'PUT', 'PATCH', 'DELETE'] as const

function sendNoRoute(http: FastifyInstance, request: FastifyRequest, reply: FastifyReply): void {
  const [url = ''] = request.url.split('?')
  const others = methods.filter(
    (method) => method !== request.method && http.findRoute({ method, url }) !== null,
  )
  const message = `There is no route for ${request.method} ${escapeText(url, 200)}`
  if (others.length === 0)
    sendFault(reply, new Fault('route-unknown', message, { hint: 'See /api/v1/openapi.json.' }))
  else {
    const fault = new Fault('method-invalid', message, {
      hint: `Use ${others.join(' or ')}.`,
      details: { status: 405 },
    })
    sendFault(reply.header('allow', others.join(', ')), fault)
  }
}

function sendFault(reply: FastifyReply, error: Fault): void {
  for (const [name, value] of faultHeaders(error)) if (!reply.hasHeader(name)) reply.header(name, value)
  reply.code(statusOf(error)).type('application/json').send(JSON.stringify({ error }))
}
