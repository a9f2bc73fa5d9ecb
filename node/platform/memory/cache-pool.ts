// The one budget of a node's caches of index rows, query results and entity states.
import { invariant } from '../../../runtime/base/invariant.ts'
import { mainHeapMiB } from './worker-limits.ts'
import type { BudgetedCache, MemoryBudget } from './memory-budget.ts'

/** Estimated bytes of all caches of a node's queries and reads. With a small heap, it is an eighth of that. */
export const allCacheBytesMax = 50_331_648

export class CachePool implements BudgetedCache {
  /** Those that have grown since they were last found empty. */
  readonly #caches = new Set<BudgetedCache>()
  readonly #bytesMax: number
  readonly #budget: MemoryBudget | undefined
  #leaveBudget: (() => void) | undefined = undefined
  #phase: 'idle' | 'grown' | 'closed' = 'idle'

  /** @param budget that of the process, which takes memory back from the caches when clients need it */
  constructor(
    budget?: MemoryBudget,
    bytesMax: number = Math.min(allCacheBytesMax, (mainHeapMiB() * 2 ** 20) / 8),
  ) {
    this.#budget = budget
    this.#bytesMax = bytesMax
  }

  get bytes(): number {
    let bytes = 0
    for (const cache of this.#caches) bytes += cache.bytes
    return bytes
  }

  /** The caches shrink in a later microtask, so that none changes in the middle of its own work. */
  grew(cache: BudgetedCache): void {
    if (this.#phase === 'closed') return
    this.#caches.add(cache)
    if (this.#phase === 'grown') return
    this.#phase = 'grown'
    void Promise.resolve().then(() => this.#trim())
  }

  /** The largest caches give way first, down to an equal share. */
  shrink(bytesMax: number): void {
    let excess = this.bytes - bytesMax
    if (excess <= 0) return
    const caches = [...this.#caches].toSorted((a, b) => b.bytes - a.bytes)
    for (const cache of caches) {
      const before = cache.bytes
      if (excess > 0) cache.shrink(Math.max(before - excess, bytesMax / caches.length))
      invariant(cache.bytes <= before, 'A cache has grown while it was shrunk')
      excess -= before - cache.bytes
      if (cache.bytes === 0) this.#caches.delete(cache)
    }
  }

  close(): void {
    this.#phase = 'closed'
    this.#caches.clear()
    this.#leaveBudget?.()
  }

  #trim(): void {
    if (this.#phase === 'closed') return
    this.#phase = 'idle'
    this.shrink(this.#bytesMax)
    this.#leaveBudget ??= this.#budget?.addCache(this)
    this.#budget?.trimCaches()
  }
}
