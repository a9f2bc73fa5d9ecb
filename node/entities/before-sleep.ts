// Persistence hooks that run before passivation.
import { isQuiet } from '../../runtime/durable/quiet.ts'
import { snapshotOnSleepMin } from '../../runtime/durable/durable-life.ts'
import type { Cell } from '../../runtime/cell.ts'

export interface SleepCare {
  /** Whether the actor has no writes in flight. */
  isQuiet(cell: Cell): boolean
  /** Persists the actor; undefined if there is nothing to await. A rejection cancels the passivation. */
  beforeSleep(cell: Cell): Promise<void> | undefined
}

/**
 * Committed state is already durable, and actors with pending writes stay active. The snapshot only shortens the
 * next recovery, so it is not awaited.
 */
export const defaultCare: SleepCare = {
  isQuiet,
  beforeSleep(cell) {
    cell.rareIfAny?.durable?.snapshot(snapshotOnSleepMin)
    return undefined
  },
}
