// Persistence hooks that run before passivation.
import { isQuiet } from '../../../runtime/durable/passivation-check.ts'
import { snapshotOnSleepMin } from '../../../runtime/durable/durable-context.ts'
import type { Cell } from '../../../runtime/cell/cell.ts'

export interface PassivationHooks {
  /** Whether the actor has no writes in flight. */
  isQuiet(cell: Cell): boolean
  /** Persists the actor; undefined if there is nothing to await. A rejection cancels the passivation. */
  beforePassivate(cell: Cell): Promise<void> | undefined
}

/**
 * Committed state is already durable, and actors with pending writes stay active. The snapshot only shortens the
 * next recovery, so it is not awaited.
 */
export const defaultPassivationHooks: PassivationHooks = {
  isQuiet,
  beforePassivate(cell) {
    cell.extrasIfAny?.durable?.snapshot(snapshotOnSleepMin)
    return undefined
  },
}
