// Queues messages by path while their home lookup is pending.
import { isMarkerAmong } from './routed-message.ts'
import type { RoutedMessage } from './routed-message.ts'

export class PendingLookups {
  readonly #waiting = new Map<string, RoutedMessage[]>()
  #held = 0

  /** Number of queued messages. */
  get held(): number {
    return this.#held
  }

  /** Whether any queued message matches. */
  holds(matches: (routed: RoutedMessage) => boolean): boolean {
    return this.#waiting.values().some((queued) => queued.some(matches))
  }

  /** Removes the matching messages. Their lookups stay pending. */
  takeOut(matches: (routed: RoutedMessage) => boolean): RoutedMessage[] {
    const taken: RoutedMessage[] = []
    for (const queued of this.#waiting.values()) {
      const some = queued.filter(matches)
      if (some.length === 0) continue
      taken.push(...some)
      queued.splice(0, queued.length, ...queued.filter((one) => !matches(one)))
    }
    this.#held -= taken.length
    return taken
  }

  /** Registers a lookup with its first message. The returned array identifies the lookup in `close`. */
  open(path: string, routed: RoutedMessage): readonly RoutedMessage[] {
    const queued = [routed]
    this.#waiting.set(path, queued)
    this.#held++
    return queued
  }

  /** Adds a message to a pending lookup. Returns false if there is none. */
  join(path: string, routed: RoutedMessage): boolean {
    const queued = this.#waiting.get(path)
    if (queued === undefined) return false
    if (isMarkerAmong(queued, routed)) return true
    queued.push(routed)
    this.#held++
    return true
  }

  /** Completes a lookup. Returns false if it was already completed. */
  close(path: string, queued: readonly RoutedMessage[]): boolean {
    if (this.#waiting.get(path) !== queued) return false
    this.#held -= queued.length
    return this.#waiting.delete(path)
  }

  /** Pending lookups for a root and its descendants. */
  under(rootPath: string): [path: string, travellers: readonly RoutedMessage[]][] {
    return [...this.#waiting].filter(([path]) => path === rootPath || path.startsWith(`${rootPath}/`))
  }
}
