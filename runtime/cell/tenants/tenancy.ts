// Decides what running code may reach on a node with tenants. Each thread has the same table.
//
// Every way to an actor asks this class when it is used, and not when a ref is made, because refs travel in payloads.
// What the table does not name fails closed: an unlisted entity type belongs to a tenant, and an unlisted actor runs in none.
import { contextMessage, contextOwner } from '../context.ts'
import { checkTenantId, tenantOfPath } from '../../contracts/tenant-key.ts'
import { escapeText } from '../../faults/escape.ts'
import { Fault } from '../../faults/fault.ts'
import { allTenants, declaredScope, noTenant } from './scope.ts'
import { decodeKey } from '../../contracts/entity-key.ts'
import type { Query } from '../../contracts/query.ts'
import type { Envelope } from '../../protocol/envelope.ts'
import type { Scope } from './scope.ts'

/**
 * `tenant`: it belongs to the tenant in its key. `none` and `all`: it is shared, and its code has that scope.
 * `operators`: only code in all tenants reaches it.
 */
export type Placement = 'tenant' | 'none' | 'all' | 'operators'

/** Plain data, so that it can be sent to a worker. */
export interface TenantTable {
  /** The type whose keys are the tenants' ids. */
  readonly entity: string
  readonly types: readonly (readonly [name: string, placement: Placement])[]
  /** The apps' singletons and per-node actors. */
  readonly roots: readonly (readonly [path: string, placement: Placement])[]
  /** The sources of regular expressions. */
  readonly sharedTopics: readonly string[]
}

interface TenancyHost {
  readonly current: Envelope | undefined
  readonly services:
    | { findEntityType(path: string): unknown; findDefinition(name: string): unknown }
    | undefined
}

export class Tenancy {
  readonly table: TenantTable
  /** The erased tenants that this thread has met. An erasure is never undone. */
  readonly erased: Set<string>
  readonly #host: TenancyHost
  readonly #types: ReadonlyMap<string, Placement>
  readonly #sharedTopics: readonly RegExp[]

  constructor(host: TenancyHost, table: TenantTable, erased: Set<string> = new Set()) {
    this.erased = erased
    this.table = table
    this.#host = host
    this.#types = new Map(table.types)
    this.#sharedTopics = table.sharedTopics.map((source) => new RegExp(source, 's'))
  }

  /** That of the running code. Code that is neither an actor's nor a request's is the program's own, and reaches all. */
  get scope(): Scope {
    const declared = declaredScope()
    if (declared !== undefined) return declared
    const path = (this.#host.current ?? contextMessage())?.to.path ?? contextOwner()?.path
    return path === undefined ? allTenants : this.scopeAt(path)
  }

  /** That of the actor at this path. */
  scopeAt(path: string): Scope {
    const placement = this.#placementAt(path)
    if (placement === 'tenant') return { kind: 'tenant', tenant: tenantOfPath(path) }
    // A root with the name of a tenant's type is hidden from the tenants, but gains nothing by that.
    return placement === 'all' || (placement === 'operators' && path.includes('/')) ? allTenants : noTenant
  }

  /** Undefined for a shared actor or topic. */
  tenantAt(path: string): string | undefined {
    return this.#placementAt(path) === 'tenant' ? tenantOfPath(path) : undefined
  }

  placementOf(type: string): Placement {
    return this.#types.get(type) ?? 'tenant'
  }

  /** Whether this is the path of a tenant's own entity. */
  isTenantEntity(path: string): boolean {
    const [type, segment = '', below] = path.split('/', 3)
    return type === this.table.entity && below === undefined && decodeKey(segment)?.includes('/') === false
  }

  reaches(scope: Scope, path: string): boolean {
    if (scope.kind === 'all') return true
    const placement = this.#placementAt(path)
    if (placement !== 'tenant') return placement !== 'operators'
    return scope.kind === 'tenant' && scope.tenant === tenantOfPath(path)
  }

  /** @param verb completes "Cannot … PATH" @throws {Fault} `tenant-denied` `tenant-unknown` */
  check(verb: string, path: string, scope: Scope = this.scope): void {
    if (!this.reaches(scope, path)) throw tenantDenied(`${verb} "${escapeText(path, 200)}"`, scope)
    if (scope.kind !== 'tenant' || scope.awaitsCreation === undefined) return
    if (this.tenantAt(path) !== undefined && !this.isTenantEntity(path)) throw this.unknown(scope.tenant)
  }

  unknown(tenant: string): Fault {
    return new Fault('tenant-unknown', `There is no tenant "${escapeText(tenant, 120)}"`, {
      hint: `Check the id. A tenant exists once its "${this.table.entity}" has stored a state.`,
    })
  }

  /**
   * Without its entity, a tenant could be founded again, and its data would pass to the new founder.
   * @throws {Fault} `tenant-denied`
   */
  checkRemoval(verb: string, path: string): void {
    if (this.isTenantEntity(path) && !this.erased.has(tenantOfPath(path)))
      throw new Fault(
        'tenant-denied',
        `Cannot ${verb} "${escapeText(path, 200)}" apart from the rest of its tenant`,
        {
          hint: 'Use "troupe tenant erase", or node.admin.eraseTenant.',
        },
      )
  }

  /** For a request that may create the scope's tenant. Once it has, the code may use the rest of that tenant. */
  noticingCreation<T>(request: Promise<T>, scope: Scope = this.scope): Promise<T> {
    if (scope.kind !== 'tenant' || scope.awaitsCreation === undefined) return request
    return request.then(async (reply) => {
      if ((await scope.awaitsCreation?.()) === true) scope.awaitsCreation = undefined
      return reply
    })
  }

  /** For what shows or controls the data of every tenant. @throws {Fault} `tenant-denied` */
  requireAll(attempt: string): void {
    const { scope } = this
    if (scope.kind !== 'all') throw tenantDenied(attempt, scope)
  }

  /** For what would take a tenant's data to a place that all tenants share. @throws {Fault} `tenant-denied` */
  refuseInTenant(attempt: string, hint: string): void {
    const { scope } = this
    if (scope.kind === 'tenant') throw tenantDenied(attempt, scope, hint)
  }

  /** An entity's topic is its tenant's. @throws {Fault} `tenant-denied` `tenant-unknown` */
  checkTopic(name: string): void {
    const placement = this.#types.get(name.split('/', 1)[0] ?? '')
    if (placement !== undefined) this.check('use the topic', name)
    else if (!this.#sharedTopics.some((pattern) => pattern.test(name)))
      this.refuseInTenant(
        `use the topic "${escapeText(name, 200)}", which all tenants share`,
        'Use the topic of an entity, such as topic(self.path), or list it in "tenants.sharedTopics".',
      )
  }

  /**
   * The tenant whose entities of a type the scope may list. Undefined if it may list them all.
   * @throws {Fault} `tenant-denied`
   */
  tenantToList(type: string, scope: Scope): string | undefined {
    const placement = this.placementOf(type)
    if (scope.kind === 'all' || placement === 'none' || placement === 'all') return undefined
    if (scope.kind === 'tenant' && this.#types.get(type) === 'tenant') return scope.tenant
    const hint = this.#types.has(type) ? undefined : "List the type in the app's entities."
    throw tenantDenied(`read the entities of "${escapeText(type, 64)}"`, scope, hint)
  }

  /** Limits a query to the scope's tenant. @throws {Fault} `tenant-denied` `argument-invalid` */
  limitQuery(type: string, query: Query, scope: Scope = this.scope): Query {
    const tenant = this.tenantToList(type, scope)
    // The planner refuses what is no object.
    if (tenant === undefined || typeof query !== 'object' || query === null || Symbol.iterator in query)
      return query
    if (checkTenantId(query.tenant ?? tenant, `query "${type}"`) === tenant) return { ...query, tenant }
    throw tenantDenied(`query the tenant "${escapeText(query.tenant ?? '', 120)}"`, scope)
  }

  /** Undefined for an actor that was spawned by the program, or by Troupe. */
  #placementAt(path: string): Placement | undefined {
    const cut = path.indexOf('/')
    const first = cut < 0 ? path : path.slice(0, cut)
    const declared = this.#types.get(first)
    if (declared === 'tenant' && cut >= 0) return declared
    for (const [root, placement] of this.table.roots)
      if (path.startsWith(root) && (path.length === root.length || path[root.length] === '/'))
        return placement
    // Some operations take the name of a type for all of its entities.
    if (declared !== undefined) return declared === 'tenant' ? 'operators' : declared
    const { services } = this.#host
    return cut >= 0 && (services?.findEntityType(path) ?? services?.findDefinition(first)) !== undefined
      ? 'tenant'
      : undefined
  }
}

/** @param attempt completes "Cannot …" */
export function tenantDenied(attempt: string, scope: Scope, hint?: string): Fault {
  const place = scope.kind === 'tenant' ? `the tenant "${escapeText(scope.tenant, 120)}"` : 'no tenant'
  const remedy =
    scope.kind === 'tenant'
      ? `Begin each key with the tenant and a slash. Declare a shared type with tenant: 'none', and code that must cross tenants with tenant: 'all'.`
      : `Give the command or route a tenant's role, or declare the code with tenant: 'any' or tenant: 'all'.`
  return new Fault('tenant-denied', `Cannot ${attempt}: this code runs in ${place}`, { hint: hint ?? remedy })
}

export function tenantErased(tenant: string): Fault {
  return new Fault(
    'tenant-erased',
    `Cannot use the tenant "${escapeText(tenant, 120)}": it has been erased`,
    {
      hint: 'Create a tenant with another id.',
    },
  )
}
