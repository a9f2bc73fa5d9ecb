// Pools session buffers of two sizes to reduce garbage collection.
import { Slab } from './slab.ts'

/** Size of one stream write. libp2p is no faster with larger ones. */
export const slabBytesMax = 65_536
/** The first slab of an idle lane. Small, because a node has a heartbeat or reply in flight to every peer at once. */
export const smallSlabBytesMax = 4_096
/** Free slabs kept per size. */
export const slabsKeptMax = 256

/** Shared by all sessions of a node. An idle session holds no slab. */
export class SlabPool {
  readonly #kept: Slab[] = []
  readonly #smallKept: Slab[] = []

  get kept(): number {
    return this.#kept.length
  }

  take(): Slab {
    return this.#kept.pop() ?? new Slab(slabBytesMax)
  }

  takeSmall(): Slab {
    return this.#smallKept.pop() ?? new Slab(smallSlabBytesMax)
  }

  /** Neither the caller nor a stream may still hold a view of the slab. */
  release(slab: Slab): void {
    const kept = slab.bytes.byteLength === slabBytesMax ? this.#kept : this.#smallKept
    if (kept.length >= slabsKeptMax || slab.isShared) return
    slab.used = 0
    slab.sent = 0
    kept.push(slab)
  }
}
