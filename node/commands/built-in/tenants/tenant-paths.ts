// Finds where the entities of one tenant are in the order of paths.
import { entityPath } from '../../../../runtime/contracts/entity-key.ts'
import { checkTenantId } from '../../../../runtime/contracts/tenant-key.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import type { Tenancy } from '../../../../runtime/cell/tenants/tenancy.ts'
import type { CommandNode } from '../../framework/context.ts'

/** Long keys are stored in another encoding, so those of all tenants share this prefix. */
const longKeyPrefix = '%FF'

/** @param attempt completes "Cannot …" @throws {Fault} `argument-invalid` `app-unknown` */
export function tenancyFor({ runtime }: CommandNode, tenant: string, attempt: string): Tenancy {
  checkTenantId(tenant, attempt)
  if (runtime.host.tenancy !== undefined) return runtime.host.tenancy
  throw new Fault('app-unknown', `Cannot ${attempt}: no app of this node has tenants`, {
    hint: 'Name the service with --url, or give --data and --app.',
  })
}

/** The types that store entities of tenants, sorted by name. */
export function tenantTypes({ entityManager }: CommandNode, tenancy: Tenancy): string[] {
  const definitions = Array.from(entityManager.register.kinds(), ({ definition }) => definition)
  return definitions
    .filter(({ name, isDurable }) => isDurable && tenancy.placementOf(name) === 'tenant')
    .map(({ name }) => name)
    .toSorted()
}

/** Every encoded key of the tenant that has a slash begins with one of these. Other tenants' keys may too. */
export function keyPrefixes(tenant: string): string[] {
  const prefix = entityPath({ name: '' }, `${tenant}/`).slice(1)
  return prefix.startsWith(longKeyPrefix) ? [longKeyPrefix] : [prefix, longKeyPrefix]
}
