// A bounded cache of nodes discovered on the local network. Announcements are unauthenticated.
import type { DialTarget, PeerId } from '../../../runtime/contracts/transport.ts'

export const discoveredNodesMax = 64

export class DiscoveredNodes {
  /** Ordered from least to most recently seen. */
  readonly #targets = new Map<PeerId | undefined, DialTarget>()

  /** Replaces the peer's entry, evicting the least recently seen peer if full. */
  add(target: DialTarget): void {
    this.#targets.delete(target.peer)
    this.#targets.set(target.peer, target)
    const [oldest] = this.#targets.keys()
    if (this.#targets.size > discoveredNodesMax) this.#targets.delete(oldest)
  }

  [Symbol.iterator](): IterableIterator<DialTarget> {
    return this.#targets.values()
  }
}
