// Interface for activating entities on demand.
import type { DeadReason } from '../messaging/dead-letters.ts'

/** `C` is the runtime's cell type. */
export interface Activator<C> {
  /**
   * Returns the activated cell, the reason for failure, or undefined if the path is not an entity. Runs the actor's
   * start code; never throws.
   */
  activate(path: string): C | DeadReason | undefined
  /**
   * Waits for capacity, activates the entity and awaits `found`. Callers are served in order.
   * @throws {Fault} `entities-full` `entity-cooling` `offers-full` `actor-unknown`
   */
  activateWhenAvailable(path: string, timeoutMs: number, found: (awake: C) => Promise<void>): Promise<void>
}
