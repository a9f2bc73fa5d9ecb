// The manual clock's alarms, ordered by time and then by insertion.
import type { Alarm } from '../../runtime/contracts/clock.ts'

interface Entry {
  readonly atMs: number
  readonly seq: number
  /** Undefined once cancelled. */
  run: (() => void) | undefined
}

/** A binary heap with lazy deletion, because most alarms are short and many are cancelled. */
export class AlarmQueue {
  readonly #heap: Entry[] = []
  #seq = 0
  /** Pending alarms. */
  count = 0

  add(atMs: number, run: () => void): Alarm {
    const entry: Entry = { atMs, seq: this.#seq++, run }
    this.count++
    this.#rise(entry)
    return { cancel: () => this.#take(entry) }
  }

  /** The next alarm's time, or Infinity. */
  get nextMs(): number {
    for (let first = this.#heap[0]; first !== undefined; first = this.#heap[0]) {
      if (first.run !== undefined) return first.atMs
      this.#removeFirst()
    }
    return Infinity
  }

  /** Removes the next alarm and returns its callback. */
  shift(): (() => void) | undefined {
    if (this.nextMs === Infinity) return undefined
    const [first] = this.#heap
    this.#removeFirst()
    return first === undefined ? undefined : this.#take(first)
  }

  #take(entry: Entry): (() => void) | undefined {
    const { run } = entry
    if (run !== undefined) this.count--
    entry.run = undefined
    return run
  }

  #rise(entry: Entry): void {
    const heap = this.#heap
    let index = heap.length
    while (index > 0) {
      const above = (index - 1) >> 1
      const parent = heap[above]
      if (parent === undefined || isBefore(parent, entry)) break
      heap[index] = parent
      index = above
    }
    heap[index] = entry
  }

  #removeFirst(): void {
    const heap = this.#heap
    const last = heap.pop()
    if (last === undefined || heap.length === 0) return
    let index = 0
    for (;;) {
      let below = 2 * index + 1
      const [left, right] = [heap[below], heap[below + 1]]
      if (left === undefined) break
      const least = right !== undefined && isBefore(right, left) ? right : left
      if (least === right) below++
      if (isBefore(last, least)) break
      heap[index] = least
      index = below
    }
    heap[index] = last
  }
}

function isBefore(one: Entry, other: Entry): boolean {
  return one.atMs < other.atMs || (one.atMs === other.atMs && one.seq < other.seq)
}
