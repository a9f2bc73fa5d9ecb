// Sends a handler's requests to the node's main thread.
import { contextMessage } from '../cell/context.ts'
import { invariant } from '../base/invariant.ts'
import { withoutMessageContext } from '../cell/hook.ts'
import { gateOf } from '../messaging/gate-of.ts'
import { Fault } from '../faults/fault.ts'
import { limitRequest } from '../cell/tenants/node-requests.ts'
import { inAllTenants } from '../cell/tenants/scope.ts'
import type { MoveDestination } from '../definitions/handler-api.ts'
import type { Log } from '../definitions/actor.ts'
import type { Cell, Host } from '../cell/cell.ts'
import type { NodeRequest, NodeServices } from '../contracts/node-services.ts'

export function servicesOf({ services }: Host): NodeServices {
  invariant(services !== undefined, 'The runtime does not belong to a node')
  return services
}

/** The move waits for the calling handler, so its result can only be logged. */
export async function requestMove({ host, path }: Cell, to: MoveDestination, log: Log): Promise<void> {
  try {
    await callNode(host, { type: 'move', path, to })
  } catch (error) {
    const fault = Fault.wrap(error, 'move-refused', `Cannot move "${path}"`)
    log.warn(fault.message, fault)
  }
}

/** As from a worker thread, the request runs after the calling code and outside its context. */
export async function callNode(host: Host, given: NodeRequest): Promise<unknown> {
  const request = host.tenancy === undefined ? given : limitRequest(host.tenancy, given)
  const cause = host.current ?? contextMessage()
  // Publishing reads a group's members, and an entity then holds the tells themselves.
  const isLookup =
    request.type === 'members' && (cause?.to as Partial<Cell> | undefined)?.definition?.isAtomic === true
  const opened = isLookup
    ? undefined
    : gateOf(cause)?.forRequest(`request "${request.type}" of the node`).opened()
  return await withoutMessageContext(host, async () => {
    await opened
    return await inAllTenants(host, () => servicesOf(host).call(request))
  })
}
