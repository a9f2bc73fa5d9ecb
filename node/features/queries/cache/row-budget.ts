// Limits the index rows that a node keeps in memory for all of its types together.
import { mainHeapMiB } from '../../../platform/worker-limits.ts'
import type { RowMemory } from './row-memory.ts'

/** Estimated bytes of the index rows in memory for all entity types together. With a small heap, it is a sixteenth of that. */
export const allCachedRowBytesMax = 67_108_864

export class RowBudget {
  /** By type. */
  readonly memories: Map<string, RowMemory> = new Map()
  readonly #bytesMax: number

  constructor(bytesMax: number = Math.min(allCachedRowBytesMax, (mainHeapMiB() * 2 ** 20) / 16)) {
    this.#bytesMax = bytesMax
  }

  /** Evicts rows of the types that have the most. */
  enforce(): void {
    let excess = -this.#bytesMax
    for (const { bytes } of this.memories.values()) excess += bytes
    if (excess <= 0) return
    for (const memory of [...this.memories.values()].toSorted((a, b) => b.bytes - a.bytes)) {
      const before = memory.bytes
      memory.evict(Math.max(before - excess, this.#bytesMax / this.memories.size))
      if ((excess -= before - memory.bytes) <= 0) return
    }
  }
}
