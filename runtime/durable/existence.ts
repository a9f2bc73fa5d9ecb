// Decides whether an entity whose definition has `creates` exists, and whether it may be created again.
import { Fault } from '../faults/fault.ts'
import { parseCall } from '../protocol/call-message.ts'
import type { Cell } from '../cell/cell.ts'
import type { Envelope } from '../protocol/envelope.ts'
import type { ActorDefinition } from '../definitions/definition.ts'
import type { DeliveryState } from './delivery-state.ts'
import type { Staged } from './durable-context.ts'

/** In the metadata of the steps of a run that was stored when a creating message also reached an entity that exists. */
export const recreationMetadata = 'workflow.mayRecreate'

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
  return deliveryState.timers.keys().every(isRemoved)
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

/** Call for a message to an entity that exists. @throws {Fault} `entity-exists` */
export function refuseRecreation({ definition, path }: Cell, { name, call, origin }: Envelope): void {
  if (definition.creates?.has(name) !== true || definition.spec.recreates?.includes(name) === true) return
  // Stored work keeps the meaning that it had when it was accepted.
  const isUnmarked =
    origin?.isAsk === false &&
    origin.receipt !== undefined &&
    origin.receipt.isOptional !== true &&
    parseCall(call?.wrapper.payload)?.isCreation !== true
  if (isUnmarked || call?.metadata?.[recreationMetadata] !== undefined) return
  throw new Fault('entity-exists', `Cannot create "${path}" with "${name}": it already exists`, {
    hint: `Use another key. If this message may repeat, list it in the definition's "recreates".`,
    details: { path },
  })
}
