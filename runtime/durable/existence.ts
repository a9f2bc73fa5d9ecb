// Decides whether an entity whose definition has `creates` exists.
import { Fault } from '../fault.ts'
import { isSystemTimer } from './timers/durable-timer.ts'
import type { ActorDefinition } from '../definition.ts'
import type { DeliveryState } from './delivery-state.ts'
import type { Staged } from './durable-context.ts'

/**
 * An entity from before `creates` was declared may have stored nothing but a timer.
 * @param ahead the changes on their way to the journal
 */
export function isMissing(
  { creates }: ActorDefinition,
  {
    hasData,
    deliveryState,
  }: { readonly hasData: boolean | undefined; readonly deliveryState: DeliveryState },
  ahead: readonly Staged[] = [],
): boolean {
  if (creates === undefined || hasData !== false) return false
  const isRemoved = (key: string): boolean =>
    ahead.some(({ timers = [] }) => timers.some((change) => change.key === key && change.name === undefined))
  return deliveryState.timers.values().every((timer) => isSystemTimer(timer) || isRemoved(timer.key))
}

export function entityUnknown({
  path,
  definition,
}: {
  readonly path: string
  readonly definition: ActorDefinition
}): Fault {
  return new Fault('entity-unknown', `Cannot use "${path}": it does not exist`, {
    hint: `Check the key, or create the entity with: ${[...(definition.creates ?? [])].join(', ')}.`,
    details: { path },
  })
}
