// A queue of timers that were added in the order of their due times, with amortized O(1) add and remove.
import { invariant } from '../base/invariant.ts'

/** An entry's `heapIndex` is this plus its slot. No heap grows this large. */
export const runIndexMin: number = 2 ** 29
/** Empty slots that are tolerated in addition to one per entry. */
const spareSlots = 1_024

export class TimerRun<E extends { readonly dueMs: number; heapIndex: number }> {
  count = 0
  /** Removal leaves an empty slot. The slot at `#start` is filled unless the run is empty. */
  #slots: (E | undefined)[] = []
  #start = 0
  #end = 0
  #lastDueMs = -Infinity

  get first(): E | undefined {
    return this.count === 0 ? undefined : this.#slots[this.#start]
  }

  get entries(): E[] {
    return this.#slots.filter((entry) => entry !== undefined)
  }

  /** Whether a timer with this due time keeps the run sorted. */
  accepts(dueMs: number): boolean {
    return dueMs >= this.#lastDueMs
  }

  push(entry: E): void {
    if (this.#end >= this.count * 2 + spareSlots) this.#compact()
    entry.heapIndex = runIndexMin + this.#end
    this.#slots[this.#end++] = entry
    this.#lastDueMs = entry.dueMs
    this.count++
  }

  remove(entry: E): void {
    const slot = entry.heapIndex - runIndexMin
    invariant(this.#slots[slot] === entry, 'A timer was removed from a queue that does not hold it')
    entry.heapIndex = -1
    this.#slots[slot] = undefined
    if (--this.count > 0) {
      while (this.#slots[this.#start] === undefined) this.#start++
      return
    }
    this.#start = this.#end = 0
    if (this.#slots.length > spareSlots * 2) this.#slots = []
  }

  clear(): void {
    for (let entry = this.first; entry !== undefined; entry = this.first) this.remove(entry)
  }

  /** Uses a new array, which also frees the memory of a burst. */
  #compact(): void {
    const kept: E[] = []
    for (let slot = this.#start; slot < this.#end; slot++) {
      const entry = this.#slots[slot]
      if (entry !== undefined) entry.heapIndex = runIndexMin + kept.push(entry) - 1
    }
    this.#slots = kept
    this.#start = 0
    this.#end = kept.length
  }
}
