// Lets a caller into a tenant: finds its roles there, and gives a command, a route or a socket its scope.
import { allTenants, noTenant } from '../../../runtime/cell/tenants/scope.ts'
import { tenantErased } from '../../../runtime/cell/tenants/tenancy.ts'
import { entityPath } from '../../../runtime/contracts/entity-key.ts'
import { checkTenantId, isTenantId } from '../../../runtime/contracts/tenant-key.ts'
import { compiled } from '../../../runtime/definitions/definition.ts'
import { escapeText } from '../../../runtime/faults/escape.ts'
import { withTenantRoles } from '../../commands/framework/access.ts'
import { mayPass, throughOwnerChanges } from '../../features/changes/owner-changes.ts'
import { liveHubOf } from '../../features/live-views/live-hub.ts'
import { queryTimeoutMsDefault } from '../../features/queries/index.ts'
import { tombstone } from '../../features/tenants/tombstone.ts'
import { operatorApps } from './tenants-spec.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import type { Scope } from '../../../runtime/cell/tenants/scope.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { Access, AccessRequest, Admission, Caller } from '../../commands/framework/access.ts'
import type { Loans } from '../../features/live-views/replica-pool.ts'
import type { TenantsSpec } from './tenants-spec.ts'

/** What a command, a route, a socket or a rule says about who may use it. */
export interface Gate {
  readonly role: string
  readonly tenant?: 'any' | 'all' | undefined
}

export interface TenantEntry {
  /** A copy that has its roles in the tenant. */
  readonly caller: Caller
  readonly tenant: string
  readonly status: 'exists' | 'unknown' | 'erased'
}

type TenantsNode = Parameters<typeof liveHubOf>[0]

export class Tenants {
  readonly spec: TenantsSpec
  readonly #node: TenantsNode
  readonly #access: Access

  constructor(node: TenantsNode, access: Access, spec: TenantsSpec) {
    this.spec = spec
    this.#node = node
    this.#access = access
    access.tenantRoleNames = new Set(Object.keys(spec.roles))
  }

  /** Whether each request names its tenant. */
  takesTenant({ role, tenant }: Gate): boolean {
    return tenant === 'any' || this.#access.tenantRoleNames.has(role)
  }

  /** The scope of an app's code whose requests name no tenant. */
  fixedScope(app: string, { tenant }: Pick<Gate, 'tenant'>): Scope {
    return tenant === 'all' || operatorApps.has(app) ? allTenants : noTenant
  }

  /** Reads committed states, so it sees every removal that has been acknowledged, and activates nothing. */
  async enter(caller: Caller, tenant: string): Promise<TenantEntry> {
    if (!isTenantId(tenant)) return { caller: withTenantRoles(caller, []), tenant, status: 'unknown' }
    const [isErased, held] = await Promise.all([
      this.isErased(tenant),
      this.#read(compiled(this.spec.entity), tenant, (state) => this.#heldRoles(caller, tenant, state)),
    ])
    const isAdministrator = this.#access.hasRole(caller, 'admin')
    const roles = isAdministrator ? Object.keys(this.spec.roles) : isErased ? [] : (held ?? [])
    const status = isErased ? 'erased' : held === undefined ? 'unknown' : 'exists'
    return { caller: withTenantRoles(caller, this.#withIncluded(roles)), tenant, status }
  }

  /**
   * Authorizes a request that names its tenant. Who has no role learns nothing, not even whether the tenant exists.
   * @throws {Fault} `auth-required` `access-denied` `argument-missing` `argument-invalid` `tenant-erased`
   */
  async admit(caller: Caller, given: unknown, request: AccessRequest): Promise<Admission> {
    if (caller.kind === 'anonymous') await this.#access.authorize(caller, request)
    const tenant = checkTenantId(given, `run "${escapeText(request.action, 100)}"`)
    const { caller: entered, status } = await this.enter(caller, tenant)
    const refusal = this.#access.tenantRoleNames.has(request.role)
      ? `does not have the role "${request.role}" in the tenant "${escapeText(tenant, 120)}"`
      : undefined
    await this.#access.authorize(entered, request, refusal)
    if (status === 'erased') throw tenantErased(tenant)
    const awaitsCreation = status === 'unknown' ? (): Promise<boolean> => this.exists(tenant) : undefined
    return { caller: entered, scope: { kind: 'tenant', tenant, awaitsCreation } }
  }

  async exists(tenant: string): Promise<boolean> {
    return (await this.#read(compiled(this.spec.entity), tenant, () => true)) === true
  }

  async isErased(tenant: string): Promise<boolean> {
    const { erased } = this.#node.runtime.host.tenancy ?? {}
    if (erased?.has(tenant) === true) return true
    if (!isTenantId(tenant) || (await this.#read(tombstone, tenant, () => true)) !== true) return false
    erased?.add(tenant)
    return true
  }

  #heldRoles(caller: Caller, tenant: string, state: unknown): readonly unknown[] {
    if (caller.kind === 'anonymous') return []
    if (caller.tenant !== undefined) return caller.tenant === tenant ? caller.roles : []
    return [this.spec.roleOf(state, caller.id)].flat()
  }

  #withIncluded(held: readonly unknown[]): string[] {
    const roles = new Set(
      held.filter((role): role is string => this.#access.tenantRoleNames.has(role as string)),
    )
    for (const role of roles)
      for (const included of this.spec.roles[role]?.includes ?? []) roles.add(included)
    return [...roles].toSorted()
  }

  /** Undefined if the entity has stored no state. `use` must not keep the state, which may be a lazy copy. */
  async #read<T>(
    definition: ActorDefinition,
    key: string,
    use: (state: unknown) => T,
  ): Promise<T | undefined> {
    const entity = { definition, key, path: entityPath(definition, key) }
    const loans: Loans = []
    try {
      const state = await throughOwnerChanges(this.#node.runtime.host.clock, queryTimeoutMsDefault, () =>
        liveHubOf(this.#node).stateOf(entity, loans),
      )
      return state === undefined ? undefined : use(state)
    } catch (error) {
      if (!Fault.is(error) || !mayPass(error)) throw error
      // The request has had no effect, so callers and stored work may repeat it as after any outage of the cluster.
      throw new Fault('records-unavailable', `Cannot check the tenant. ${error.message}`, {
        hint: 'Retry. If this lasts, check "nodes" and "mirrors".',
        cause: error,
      })
    } finally {
      for (const end of loans) end()
    }
  }
}
