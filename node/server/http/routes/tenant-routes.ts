// Runs an app's own routes in the tenant that their request names, in none or in all.
import { emitInScope, tenantIn, withScope } from '../../../../runtime/cell/tenants/scope.ts'
import { tenantRolesOf } from '../../../commands/framework/access.ts'
import type { FastifyInstance, FastifyRequest } from 'fastify'
import type { Scope } from '../../../../runtime/cell/tenants/scope.ts'
import type { Tenants } from '../../../apps/tenants/tenants.ts'
import type { AccessRequest } from '../../../commands/framework/access.ts'

const scopes = new WeakMap<FastifyRequest, Scope>()

/** The body has not been read yet, so the tenant is in the path or the query. @throws {Fault} those of `Tenants.admit` */
export async function admitToTenant(
  tenants: Tenants,
  request: FastifyRequest,
  access: AccessRequest,
): Promise<void> {
  const [params, query] = [request.params, request.query] as { readonly tenant?: unknown }[]
  const { caller, scope } = await tenants.admit(request.caller, params?.tenant ?? query?.tenant, access)
  request.caller = caller
  if (scope !== undefined) scopes.set(request, scope)
}

/** Call before the app adds its hooks and routes. */
export function scopeRoutes(http: FastifyInstance, tenants: Tenants, app: string): void {
  const scopeOf = (request: FastifyRequest): Scope =>
    scopes.get(request) ?? tenants.fixedScope(app, request.routeOptions.config)
  http.addHook('onRequest', (request, reply, proceed) => {
    const scope = scopeOf(request)
    request.tenant = tenantIn(scope)
    request.tenantRoles = tenantRolesOf(request.caller)
    // The app's code also runs when the body arrives, and when the client is ready for more of a stream.
    for (const stream of [request.raw, reply.raw]) emitInScope(stream, scope)
    withScope(scope, proceed)
  })
  http.addHook('onRoute', (route) => {
    const { handler } = route
    route.handler = function (request, reply) {
      return withScope(scopeOf(request), () => handler.call(this, request, reply))
    }
  })
}
