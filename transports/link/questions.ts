// Queues messages by path while their home lookup is pending.
import { isMarkerAmong } from './traveller.ts'
import type { Traveller } from './traveller.ts'

export class Questions {
  readonly #waiting = new Map<string, Traveller[]>()
  #held = 0

  /** Number of queued messages. */
  get held(): number {
    return this.#held
  }

  /** Whether any queued message matches. */
  holds(of: (traveller: Traveller) => boolean): boolean {
    return this.#waiting.values().some((travellers) => travellers.some(of))
  }

  /** Removes the matching messages. Their lookups stay pending. */
  takeOut(of: (traveller: Traveller) => boolean): Traveller[] {
    const taken: Traveller[] = []
    for (const travellers of this.#waiting.values()) {
      const some = travellers.filter(of)
      if (some.length === 0) continue
      taken.push(...some)
      travellers.splice(0, travellers.length, ...travellers.filter((one) => !of(one)))
    }
    this.#held -= taken.length
    return taken
  }

  /** Registers a lookup with its first message. The returned array identifies the lookup in `close`. */
  open(path: string, traveller: Traveller): readonly Traveller[] {
    const travellers = [traveller]
    this.#waiting.set(path, travellers)
    this.#held++
    return travellers
  }

  /** Adds a message to a pending lookup. Returns false if there is none. */
  join(path: string, traveller: Traveller): boolean {
    const travellers = this.#waiting.get(path)
    if (travellers === undefined) return false
    if (isMarkerAmong(travellers, traveller)) return true
    travellers.push(traveller)
    this.#held++
    return true
  }

  /** Completes a lookup. Returns false if it was already completed. */
  close(path: string, travellers: readonly Traveller[]): boolean {
    if (this.#waiting.get(path) !== travellers) return false
    this.#held -= travellers.length
    return this.#waiting.delete(path)
  }

  /** Pending lookups for a root and its descendants. */
  about(top: string): [path: string, travellers: readonly Traveller[]][] {
    return [...this.#waiting].filter(([path]) => path === top || path.startsWith(`${top}/`))
  }
}
