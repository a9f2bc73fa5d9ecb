// Entity details and per-type statistics for admin commands.
import { activeEntities } from './active-entities.ts'
import type { Cell } from '../../../runtime/cell/cell.ts'
import type { PassivationBlocker } from './passivation-policy.ts'
import type { ActivationLru } from './activation.ts'

export interface EntityView {
  /** Idle time before passivation. */
  readonly idleMs: number
  /** What currently prevents passivation, or null. */
  readonly keptAwakeBy: PassivationBlocker | null
}

/** Null if the actor is not an entity. Linear in the number of activations of its type. */
export function entityView(cell: Cell): EntityView | null {
  const view = activeEntities.get(cell.host)?.inspect(cell)
  return view === undefined ? null : { idleMs: view.idleMs, keptAwakeBy: view.reason ?? null }
}

export interface ActivationStats {
  readonly name: string
  readonly resident: number
  readonly falling: number
  readonly revived: number
  /** Skipped passivations, by reason. */
  readonly kept: Readonly<Record<string, number>>
}

export function activationStats({ name, list, falling, revived, kept }: ActivationLru): ActivationStats {
  return { name, resident: list.count, falling, revived, kept: Object.fromEntries(kept) }
}
