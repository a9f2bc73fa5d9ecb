// What other parts need of a thread's activation table. It imports types only, so that a worker's bootstrap does not load the kernel.
import type { Cell, Host } from '../../../runtime/cell/cell.ts'
import type { PassivationBlocker } from './passivation-policy.ts'

export interface PassivationStatus {
  readonly idleMs: number
  readonly reason: PassivationBlocker | undefined
}

/** Whether a thread has active entities, has had some `earlier`, or has `never` had any. */
export type EntityPresence = 'active' | 'earlier' | 'never'

export interface ActiveEntities {
  readonly presence: EntityPresence
  cells(): Iterable<Cell>
  inspect(cell: Cell): PassivationStatus | undefined
  passivateShare(share: number, pause: () => Promise<unknown>): Promise<void>
}

export const activeEntities: WeakMap<Host, ActiveEntities> = new WeakMap()
