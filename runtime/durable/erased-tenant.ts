// Keeps an entity of an erased tenant from storing anything again.
//
// It still starts, because the other entities of an unfinished transaction need its answer. But it runs none of its own
// code, and refuses everything else.
import { tenantErased } from '../cell/tenants/tenancy.ts'
import { servicesOf } from '../handlers/node-calls.ts'
import { drop } from '../messaging/router.ts'
import { pingName } from '../protocol/system-messages.ts'
import { lockedName, stepName } from '../protocol/transaction-messages.ts'
import type { Cell } from '../cell/cell.ts'
import type { Tenancy } from '../cell/tenants/tenancy.ts'
import type { Envelope } from '../protocol/envelope.ts'

/** Call at each start. An erasure stores its tombstone first, and then kills the actors that had already started. */
export async function findErasure({ host, path }: Cell, tenancy: Tenancy): Promise<boolean> {
  const tenant = tenancy.tenantAt(path)
  if (tenant === undefined) return false
  if (
    !tenancy.erased.has(tenant) &&
    (await servicesOf(host).call({ type: 'tenant-erased', tenant })) !== true
  )
    return false
  tenancy.erased.add(tenant)
  return true
}

/** @returns whether it has refused the message */
export function refusesAsErased(cell: Cell, envelope: Envelope, tenancy: Tenancy): boolean {
  const tenant = tenancy.erased.size === 0 ? undefined : tenancy.tenantAt(cell.path)
  if (tenant === undefined || !tenancy.erased.has(tenant)) return false
  cell.host.passivateSoon(cell)
  const { name } = envelope
  if (name === stepName || name === lockedName || name === pingName) return false
  drop(cell, envelope, 'message-denied', tenantErased(tenant))
  return true
}
