// The results of reads' statements, which are kept until one of their types changes.
import { memoryBudget } from '../../platform/memory/memory-budget.ts'
import type { BudgetedCache } from '../../platform/memory/memory-budget.ts'
import type { SqlResult } from './engine/protocol.ts'

/** Estimated bytes of the results that a node keeps. It keeps fewer when its memory for clients runs short. */
const cachedBytesMost = 8_388_608
const entryBytes = 500

export interface CachedResult {
  /** The names of its types. */
  readonly types: readonly string[]
  /** Those of its types' copies. */
  readonly versions: string
  readonly result: Promise<SqlResult>
  /** Until the result has come: the caller in whose turn the statement runs. */
  pendingFor: string | undefined
}

export class ResultCache implements BudgetedCache {
  bytes = 0
  /** The oldest first. */
  readonly #entries = new Map<string, CachedResult & { bytes: number }>()
  /** Set from the first result until `close`. */
  #leaveBudget: (() => void) | undefined = undefined

  get(key: string): CachedResult | undefined {
    return this.#entries.get(key)
  }

  set(key: string, cached: CachedResult): void {
    const entry = { ...cached, bytes: 0 }
    this.#delete(key)
    this.#entries.set(key, entry)
    const weigh = ({ heapBytes }: SqlResult): void => {
      if (this.#entries.get(key) !== entry) return
      entry.pendingFor = undefined
      entry.bytes = entryBytes + key.length + heapBytes
      this.bytes += entry.bytes
      this.#leaveBudget ??= memoryBudget.addCache(this)
      this.shrink(cachedBytesMost)
      memoryBudget.trimCaches()
    }
    entry.result.then(weigh, () => this.#entries.get(key) === entry && this.#delete(key))
  }

  shrink(bytesMax: number): void {
    for (const oldest of this.#entries.keys()) {
      if (this.bytes <= bytesMax) return
      this.#delete(oldest)
    }
  }

  dropType(type: string): void {
    for (const [key, { types }] of this.#entries) if (types.includes(type)) this.#delete(key)
  }

  close(): void {
    for (const key of this.#entries.keys()) this.#delete(key)
    this.#leaveBudget?.()
    this.#leaveBudget = undefined
  }

  #delete(key: string): void {
    this.bytes -= this.#entries.get(key)?.bytes ?? 0
    this.#entries.delete(key)
  }
}
