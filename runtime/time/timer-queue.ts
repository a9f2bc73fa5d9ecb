// Keeps a runtime's timers in one heap, with a single alarm for the earliest.
import { invariant } from '../base/invariant.ts'
import { TimerRun, runIndexMin } from './timer-run.ts'
import type { Alarm, Clock, Timers } from '../contracts/clock.ts'

/** Timers fired before yielding to I/O. Expiring 512 asks takes well under a millisecond. */
export const timerBatchMax = 512
/** The heap never shrinks below this capacity. */
const capacityMin = 1_024

/** Belongs to at most one queue, which owns its numeric fields. */
export interface TimerEntry {
  /** When it is due, by the clock's monotonic time. */
  dueMs: number
  /** Breaks ties: of two timers due at the same time the one added first comes first. */
  seq: number
  /** -1 when not queued. */
  heapIndex: number
  /** Called after removal from the queue. Must not throw; may add or remove any timer. */
  due(): void
}

/**
 * An indexed 4-ary heap ordered by (due time, insertion), with O(log n) add and remove. A timing wheel would round
 * times. Most entries are ask timeouts of equal length; these arrive sorted and go into a `TimerRun` instead.
 *
 * Removal leaves the alarm set; it rearms when it finds nothing due. Asks answered in time therefore cost no
 * alarms.
 */
export class TimerQueue implements Timers {
  readonly #clock: Clock
  readonly #entries: TimerEntry[] = []
  /** Due times parallel to the entries, so comparisons read an entry only on ties. */
  #dues: Float64Array = new Float64Array(capacityMin)
  readonly #run = new TimerRun<TimerEntry>()
  #seq = 0
  #alarm: Alarm | undefined = undefined
  /** Infinity if unarmed; -Infinity during a batch, which rearms afterwards. */
  #alarmMs = Infinity
  #isClosed = false
  readonly #onAlarm: () => void = () => this.#fire()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get count(): number {
    return this.#entries.length + this.#run.count
  }

  /** A copy, in no order. For diagnostics. */
  get entries(): TimerEntry[] {
    return [...this.#entries, ...this.#run.entries]
  }

  now(): number {
    return this.#clock.now()
  }

  /** Like {@link Clock.alarm}, but never fires after {@link close}. */
  alarm(atMs: number, run: () => void): Alarm {
    const deadline = new Deadline(run)
    this.add(deadline, atMs)
    return { cancel: () => void this.remove(deadline) }
  }

  /** An overdue entry fires asynchronously, never within this call. */
  add(entry: TimerEntry, dueMs: number): void {
    invariant(entry.heapIndex === -1, 'A timer was added that is in a queue already')
    invariant(dueMs <= Infinity, 'A timer was added whose time is not a number')
    if (this.#isClosed) return
    const index = this.#entries.length
    if (index === this.#dues.length) this.#resize(index * 2)
    entry.dueMs = dueMs
    entry.seq = this.#seq++
    this.#entries.push(entry)
    this.#siftUp(entry, dueMs, index)
    if (dueMs < this.#alarmMs) this.#arm(dueMs)
  }

  /** Like `add`, but O(1) if all callers use the same delay. */
  addInOrder(entry: TimerEntry, dueMs: number): void {
    if (this.#isClosed || entry.heapIndex !== -1 || !this.#run.accepts(dueMs)) return this.add(entry, dueMs)
    entry.dueMs = dueMs
    entry.seq = this.#seq++
    this.#run.push(entry)
    if (dueMs < this.#alarmMs) this.#arm(dueMs)
  }

  /** Returns whether the entry was queued. */
  remove(entry: TimerEntry): boolean {
    const index = entry.heapIndex
    if (index < 0) return false
    if (index >= runIndexMin) {
      this.#run.remove(entry)
      return true
    }
    invariant(this.#entries[index] === entry, 'A timer was removed from a queue that does not hold it')
    this.#removeAt(entry, index)
    return true
  }

  /**
   * Fires due timers. A busy scheduler calls this four times per millisecond, improving on the alarm's 1 ms
   * resolution.
   */
  runDue(nowMs: number): void {
    for (let left = timerBatchMax; left > 0; left--) {
      const first = this.#first()
      if (first === undefined || first.dueMs > nowMs) return
      this.remove(first)
      first.due()
    }
  }

  /** Cancels all timers and ignores later additions. */
  close(): void {
    this.#isClosed = true
    this.#alarm?.cancel()
    this.#alarm = undefined
    for (const entry of this.#entries) entry.heapIndex = -1
    this.#entries.length = 0
    this.#run.clear()
    this.#dues = new Float64Array(0)
  }

  #first(): TimerEntry | undefined {
    const inRun = this.#run.first
    if (inRun === undefined) return this.#entries[0]
    return this.#entries.length === 0 || this.#isBefore(inRun, inRun.dueMs, 0) ? inRun : this.#at(0)
  }

  #arm(atMs: number): void {
    this.#alarm?.cancel()
    this.#alarmMs = atMs
    this.#alarm = this.#clock.alarm(atMs, this.#onAlarm)
  }

  #fire(): void {
    this.#alarm = undefined
    this.#alarmMs = -Infinity
    const nowMs = this.#clock.now()
    try {
      this.runDue(nowMs)
    } finally {
      // Rearm even if an entry throws, so the others still fire.
      this.#rearm(nowMs)
    }
  }

  #rearm(nowMs: number): void {
    const first = this.#first()
    if (first === undefined || first.dueMs === Infinity) this.#alarmMs = Infinity
    else if (first.dueMs <= nowMs) this.#clock.later(this.#onAlarm)
    else this.#arm(first.dueMs)
  }

  #removeAt(entry: TimerEntry, index: number): void {
    entry.heapIndex = -1
    const last = this.#entries.pop()
    if (last !== undefined && last !== entry) this.#refill(last, index)
    const capacity = this.#dues.length
    if (capacity > capacityMin && this.#entries.length < capacity / 4) this.#resize(capacity / 2)
  }

  /** Fills the hole at `index` with an entry from the end of the heap. */
  #refill(entry: TimerEntry, index: number): void {
    const { dueMs } = entry
    const parent = (index - 1) >> 2
    if (index > 0 && this.#isBefore(entry, dueMs, parent)) this.#siftUp(entry, dueMs, index)
    else this.#siftDown(entry, dueMs, index)
  }

  #siftUp(entry: TimerEntry, dueMs: number, from: number): void {
    let index = from
    while (index > 0) {
      const parent = (index - 1) >> 2
      if (!this.#isBefore(entry, dueMs, parent)) break
      this.#place(this.#at(parent), this.#dueAt(parent), index)
      index = parent
    }
    this.#place(entry, dueMs, index)
  }

  #siftDown(entry: TimerEntry, dueMs: number, from: number): void {
    const count = this.#entries.length
    let index = from
    for (let child = index * 4 + 1; child < count; child = index * 4 + 1) {
      const first = this.#firstOf(child, Math.min(child + 4, count))
      if (this.#isBefore(entry, dueMs, first)) break
      this.#place(this.#at(first), this.#dueAt(first), index)
      index = first
    }
    this.#place(entry, dueMs, index)
  }

  /** Index of the earliest sibling. */
  #firstOf(from: number, end: number): number {
    let first = from
    for (let index = from + 1; index < end; index++) {
      if (this.#isBefore(this.#at(index), this.#dueAt(index), first)) first = index
    }
    return first
  }

  #isBefore(entry: TimerEntry, dueMs: number, index: number): boolean {
    const otherMs = this.#dueAt(index)
    return dueMs < otherMs || (dueMs === otherMs && entry.seq < this.#at(index).seq)
  }

  #place(entry: TimerEntry, dueMs: number, index: number): void {
    this.#entries[index] = entry
    this.#dues[index] = dueMs
    entry.heapIndex = index
  }

  // Callers stay below `count`, where both arrays are filled.
  #at(index: number): TimerEntry {
    return this.#entries[index] as TimerEntry
  }

  #dueAt(index: number): number {
    return this.#dues[index] as number
  }

  #resize(capacity: number): void {
    const dues = new Float64Array(capacity)
    dues.set(this.#dues.subarray(0, this.#entries.length))
    this.#dues = dues
  }
}

export class Deadline implements TimerEntry {
  dueMs = 0
  seq = 0
  heapIndex = -1
  readonly #run: () => void

  /** @param run called once, by the timer queue; must not throw */
  constructor(run: () => void) {
    this.#run = run
  }

  due(): void {
    this.#run()
  }
}
