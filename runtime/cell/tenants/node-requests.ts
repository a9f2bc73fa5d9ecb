// Limits what code in one tenant, or in none, may request of its node besides messages.
import { tenantDenied } from './tenancy.ts'
import type { NodeRequest } from '../../contracts/node-services.ts'
import type { Query } from '../../contracts/query.ts'
import type { Subscription } from '../../definitions/handler-api.ts'
import type { Tenancy } from './tenancy.ts'

/** The methods of `node.admin` whose first argument is the only actor that they concern. */
const actorMethods: ReadonlySet<string> = new Set(
  'actor erase kill move restart resume runningMessage stop suspend'.split(' '),
)
/** Those whose first argument is a tenant. */
const tenantMethods: ReadonlySet<string> = new Set(['eraseTenant', 'exportTenant', 'exportTenantPage'])
const groupsHint = 'Use the topic of an entity, or keep the members in the state of one.'

/** Returns the request as the running code may make it. @throws {Fault} `tenant-denied` */
export function limitRequest(tenancy: Tenancy, request: NodeRequest): NodeRequest {
  if (request.type === 'query')
    return { ...request, query: tenancy.limitQuery(request.definition, request.query as Query) }
  if (request.type === 'spawn') checkSpawn(tenancy, request.options)
  else if (request.type === 'admin') checkAdminCall(tenancy, request.method, request.args)
  else if (request.type === 'members' || request.type === 'join' || request.type === 'leave') {
    tenancy.refuseInTenant('use a group, which all tenants share', groupsHint)
    if (request.type !== 'members') tenancy.check('change the groups of', request.path)
  }
  return request
}

/** A root would outlive its tenant's erasure, and every other tenant could reach it. @throws {Fault} `tenant-denied` */
export function checkSpawn(tenancy: Tenancy, options: unknown): void {
  tenancy.refuseInTenant('spawn a root', 'Use an entity, or a child of one without "place".')
  const name: unknown = typeof options === 'string' ? options : Reflect.get(Object(options) as object, 'name')
  if (typeof name === 'string') tenancy.check('spawn', name)
}

/** A method that is not listed here needs all tenants. @throws {Fault} `tenant-denied` */
export function checkAdminCall(tenancy: Tenancy, method: string, [subject]: readonly unknown[]): void {
  const { scope } = tenancy
  if (scope.kind === 'all' || (scope.kind === 'none' && method === 'nodes')) return
  if (actorMethods.has(method)) {
    const path: unknown =
      typeof subject === 'string' ? subject : Reflect.get(Object(subject) as object, 'path')
    return tenancy.check(`call node.admin.${method} for`, String(path))
  }
  if (scope.kind === 'tenant' && tenantMethods.has(method) && subject === scope.tenant) return
  const attempt = `call node.admin.${method}${tenantMethods.has(method) ? ' for that tenant' : ''}`
  throw tenantDenied(attempt, scope, "Call it in code that is declared with tenant: 'all'.")
}

/** @param path the subscriber @throws {Fault} `tenant-denied` */
export function checkSubscription(
  tenancy: Tenancy,
  path: string,
  subscription: Subscription | undefined,
): void {
  const scope = tenancy.scopeAt(path)
  if (scope.kind === 'all') return
  if (subscription?.to === 'group' && scope.kind === 'tenant')
    throw tenantDenied('subscribe to a group, which all tenants share', scope, groupsHint)
  if (subscription?.to !== 'lifecycle') return
  if (typeof subscription.under !== 'string')
    throw tenantDenied('subscribe to the events of all actors', scope, 'Name an actor in "under".')
  tenancy.check('subscribe to', subscription.under, scope)
}
