// Makes the index rows of all types one of the node's caches.
import type { CachePool } from '../../../platform/memory/cache-pool.ts'
import type { BudgetedCache } from '../../../platform/memory/memory-budget.ts'
import type { RowMemory } from './row-memory.ts'

export class RowBudget implements BudgetedCache {
  /** By type. */
  readonly memories: Map<string, RowMemory> = new Map()
  readonly pool: CachePool

  constructor(pool: CachePool) {
    this.pool = pool
  }

  get bytes(): number {
    let bytes = 0
    for (const memory of this.memories.values()) bytes += memory.bytes
    return bytes
  }

  /** Call after rows were added. */
  enforce(): void {
    this.pool.grew(this)
  }

  /** Evicts rows of the types that have the most. */
  shrink(bytesMax: number): void {
    let excess = this.bytes - bytesMax
    for (const memory of [...this.memories.values()].toSorted((a, b) => b.bytes - a.bytes)) {
      if (excess <= 0) return
      const before = memory.bytes
      memory.evict(Math.max(before - excess, bytesMax / this.memories.size))
      excess -= before - memory.bytes
    }
  }
}
