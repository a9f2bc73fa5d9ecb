// A bounded cache of nodes discovered on the local network. Announcements are unauthenticated.
import { BoundedMap } from '../../../runtime/base/bounded-map.ts'
import type { DialTarget, PeerId } from '../../../runtime/contracts/transport.ts'

export const discoveredNodesMax = 64

export class DiscoveredNodes {
  /** Ordered from least to most recently seen. */
  readonly #targets = new BoundedMap<PeerId | undefined, DialTarget>(discoveredNodesMax)

  /** Replaces the peer's entry, evicting the least recently seen peer if full. */
  add(target: DialTarget): void {
    this.#targets.refresh(target.peer, target)
  }

  [Symbol.iterator](): IterableIterator<DialTarget> {
    return this.#targets.values()
  }
}
