// Finds the stored data that does not fit a release with tenants.
import { Tenancy } from '../../../runtime/cell/tenants/tenancy.ts'
import { hasTenants, tenantTableOf } from '../tenants/tenants-spec.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { Replay } from '../../../runtime/durable/state/replay.ts'
import type { App } from '../app.ts'
import type { Problem } from './findings.ts'

const orphaned: Problem = {
  level: 'failure',
  claim: 'belong to a tenant that has no entity, so whoever creates that tenant would get them',
}

export class TenantKeys {
  readonly #tenancy: Tenancy | undefined
  readonly #existing = new Set<string>()
  /** By type and tenant. */
  readonly #found = new Map<string, { readonly type: string; readonly example: string; count: number }>()

  constructor(apps: readonly App[]) {
    const spec = apps.find(hasTenants)?.spec.tenants
    this.#tenancy =
      spec && new Tenancy({ current: undefined, services: undefined }, tenantTableOf(spec, apps))
  }

  /** Notes an entity. Returns a problem if it has a stored message that its code could no longer send. */
  take(
    { name: type }: ActorDefinition,
    path: string,
    { hasData, deliveryState }: Replay,
  ): Problem | undefined {
    const tenancy = this.#tenancy
    if (tenancy === undefined) return undefined
    const scope = tenancy.scopeAt(path)
    if (scope.kind === 'tenant' && hasData) {
      if (tenancy.isTenantEntity(path)) this.#existing.add(scope.tenant)
      const key = `${type}/${scope.tenant}`
      const group = this.#found.get(key) ?? { type, example: path, count: 0 }
      group.count++
      this.#found.set(key, group)
    }
    // A run's report answers its parent, wherever that is.
    const crossing = [...deliveryState.unacked.values()]
      .flat()
      .find(({ to, name }) => name !== 'childEnded' && !tenancy.reaches(scope, to))
    return (
      crossing && { level: 'failure', claim: 'have a stored message for another tenant', detail: crossing.to }
    )
  }

  /** Call after the last `take`. */
  *orphans(): Generator<[type: string, example: string, problem: Problem, count: number]> {
    for (const { type, example, count } of this.#found.values())
      if (!this.#existing.has(this.#tenancy?.tenantAt(example) ?? '')) yield [type, example, orphaned, count]
  }
}
