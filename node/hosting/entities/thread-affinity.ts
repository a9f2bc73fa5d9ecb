// Reactivates an entity on its previous thread, so that its messages cannot overtake those of its previous incarnation.
import { BoundedMap } from '../../../runtime/base/bounded-map.ts'

/** How long affinity lasts after passivation; long enough for in-flight messages and any moves that delay them. */
export const affinityMsMax = 60_000
/** Passivated entities whose last thread a node remembers. The oldest are dropped. */
export const affinitiesMax = 100_000

interface Pin {
  readonly thread: number
  readonly untilMs: number
}

export class ThreadAffinity {
  readonly #byPath = new BoundedMap<string, Pin>(affinitiesMax)

  get count(): number {
    return this.#byPath.size
  }

  /** Records a passivation. */
  note(path: string, thread: number, nowMs: number): void {
    this.#byPath.refresh(path, { thread, untilMs: nowMs + affinityMsMax })
    // Insertion order is expiry order. Prune up to two entries per insert so that expired ones do not accumulate.
    for (let budget = 2; budget > 0; budget--) {
      const oldest = this.#byPath.oldestKey ?? path
      if (this.get(oldest, nowMs) !== undefined) return
      this.#byPath.delete(oldest)
    }
  }

  /** The entity's thread, if it has an affinity. */
  get(path: string, nowMs: number): number | undefined {
    const pin = this.#byPath.get(path)
    return pin !== undefined && pin.untilMs > nowMs ? pin.thread : undefined
  }

  /** Like `get`, and removes the affinity. */
  take(path: string, nowMs: number): number | undefined {
    const thread = this.get(path, nowMs)
    this.#byPath.delete(path)
    return thread
  }
}
