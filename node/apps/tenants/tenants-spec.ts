// The option `tenants` of an app, and the table that says where each type and root of a node belongs.
import { queueLimits } from '../../features/patterns/queue.ts'
import { tombstone } from '../../features/tenants/tombstone.ts'
import { claimHolder } from '../../hosting/entities/claim-holder.ts'
import { globSource } from '../access-rules.ts'
import { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import { isPlainObject } from '../../../runtime/base/predicates.ts'
import type { Placement, TenantTable } from '../../../runtime/cell/tenants/tenancy.ts'
import type { Definition } from '../../../runtime/definitions/actor.ts'

/** `T` is the state of the tenants' entity. */
export interface TenantsSpec<T = unknown> {
  /** The entity type whose keys are the tenants' ids. A tenant exists once its entity has stored a state. */
  readonly entity: Pick<Definition, 'name' | 'version'> & { readonly spec: { state?(key: string): T } }
  /** The roles that a user can have in a tenant. Their names must differ from those of the global roles. */
  readonly roles: Readonly<
    Record<string, { readonly summary?: string; readonly includes?: readonly string[] }>
  >
  /** A user's role in a tenant, from the committed state of its entity. It runs for each request, and must be pure. */
  roleOf(this: void, state: T, userId: string): string | readonly string[] | null | undefined
  /** Topics that code in any tenant may use, besides those of entities. `*` matches one segment and `**` several. */
  readonly sharedTopics?: readonly string[]
}

/** Of a type or a root. Both make it shared. With `all`, its code reaches every tenant. */
export type Sharing = 'none' | 'all'

/** What the table needs of an app. */
export interface PlacedApp {
  readonly name: string
  readonly spec: { readonly tenants?: TenantsSpec | undefined }
  readonly definitions: readonly { readonly name: string }[]
  readonly entities: readonly { readonly definition: { readonly name: string }; readonly tenant?: Sharing }[]
  readonly singletons: ReadonlyMap<string, { readonly tenant?: Sharing }>
  readonly perNode: ReadonlyMap<string, { readonly tenant?: Sharing }>
}

/** Troupe's apps that work for operators, and therefore in all tenants. They check their callers themselves. */
export const operatorApps: ReadonlySet<string> = new Set([
  'governance',
  'healing',
  'identity',
  'inspector',
  'service',
  'telemetry',
])

export function isTenantsSpec(given: unknown): boolean {
  const { entity, roles, roleOf, sharedTopics = [], ...others } = Object(given) as Record<string, unknown>
  return (
    entity instanceof ActorDefinition &&
    isPlainObject(roles) &&
    Object.values(roles).every((role) => isPlainObject(role)) &&
    typeof roleOf === 'function' &&
    Array.isArray(sharedTopics) &&
    Object.keys(others).length === 0
  )
}

/** Where an entity type of an app with tenants belongs. */
export function placementIn({ definition, tenant }: PlacedApp['entities'][number]): Placement {
  if (definition === tombstone) return 'operators'
  // A queue offers its slots to the runs of every tenant.
  return queueLimits.has(definition) ? 'all' : (tenant ?? 'tenant')
}

/** The types of the other apps are shared, and run in no tenant unless they say otherwise. */
export function tenantTableOf(
  { entity, sharedTopics = [] }: TenantsSpec,
  apps: readonly PlacedApp[],
): TenantTable {
  const types = new Map<string, Placement>([[claimHolder.name, 'none']])
  const roots: [string, Placement][] = []
  // The app with tenants comes last, so that it decides about a type that another app lists too.
  for (const app of apps.toSorted((a, b) => Number(hasTenants(a)) - Number(hasTenants(b)))) {
    const fallback = operatorApps.has(app.name) ? 'all' : 'none'
    if (!hasTenants(app)) for (const { name } of app.definitions) types.set(name, fallback)
    for (const one of app.entities)
      types.set(one.definition.name, hasTenants(app) ? placementIn(one) : (one.tenant ?? fallback))
    for (const [path, { tenant = fallback }] of [...app.singletons, ...app.perNode])
      roots.push([path, tenant])
  }
  return { entity: entity.name, types: [...types], roots, sharedTopics: sharedTopics.map(globSource) }
}

export function hasTenants({ spec }: PlacedApp): boolean {
  return spec.tenants !== undefined
}
