// Ties subscriptions to an incarnation. The node's main thread holds them and sends the events.
import { Fault } from '../faults/fault.ts'
import { deadLetterFault } from '../messaging/router.ts'
import { addActivity, findActivity, removeActivity } from './activities.ts'
import { servicesOf } from './node-calls.ts'
import { checkSubscription } from '../cell/tenants/node-requests.ts'
import { inAllTenants } from '../cell/tenants/scope.ts'
import type { Cell } from '../cell/cell.ts'
import type { Subscription } from '../definitions/handler-api.ts'
import type { Activity } from './work.ts'

/** Renews a subscription after a move. */
export const resubscribeName = '$resubscribe'

/** @throws {Fault} `message-unknown` `subscription-invalid` `subscriptions-full` */
export async function subscribe(cell: Cell, subscription: Subscription, name: string): Promise<void> {
  if (!cell.definition.understands(name)) throw deadLetterFault({ to: cell, name }, 'message-unknown')
  const { tenancy } = cell.host
  if (tenancy !== undefined) checkSubscription(tenancy, cell.path, subscription)
  const activity: Activity = {
    key: `subscription:${name}`,
    abort: () => release(cell, name),
    handOver: () => ({ name: resubscribeName, payload: { subscription, name } }),
  }
  addActivity(cell, activity)
  try {
    await inAllTenants(cell.host, () =>
      servicesOf(cell.host).call({ type: 'subscribe', path: cell.path, name, subscription }),
    )
  } catch (error) {
    removeActivity(cell, activity)
    throw error
  }
}

export function unsubscribe(cell: Cell, name: string): boolean {
  const activity = findActivity(cell, `subscription:${name}`)
  if (activity === undefined) return false
  release(cell, name)
  return removeActivity(cell, activity)
}

export async function resubscribe(cell: Cell, payload: unknown): Promise<void> {
  try {
    const { subscription, name } = payload as { subscription: Subscription; name: string }
    await subscribe(cell, subscription, name)
  } catch (error) {
    cell.self?.log.error(Fault.wrap(error, 'subscription-invalid', 'Cannot renew a subscription').message)
  }
}

function release({ host, path }: Cell, name: string): void {
  // This fails only if the main thread is gone, and the subscription with it.
  host.services?.call({ type: 'unsubscribe', path, name }).catch(() => undefined)
}
