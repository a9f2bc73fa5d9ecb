// Terminates a thread that exceeds its heap limit before V8 aborts the whole process.
import { nextTickMs } from '../../runtime/scheduling/next-tick.ts'
import type { Alarm, Clock } from '../../runtime/contracts/clock.ts'

/** Margin between our limit and V8's, at which one large failed allocation aborts the process. */
export const headroomMiB = 2_048
/** A heap this far over its limit is terminated without trying garbage collection. */
export const excessMiBMax = 256
/** Polling interval while process memory grows. */
export const pollMs = 50
/** Polling interval otherwise; too short for a thread to use up the headroom. */
export const idlePollMs = 200
/** Process growth that triggers a check of all heaps. */
export const growthMiBMin = 16
/** Timeout for a requested garbage collection. */
export const collectMsMax = 1_000

/** Heap usage, including garbage and external buffers. */
export function usedMiB(statistics: {
  readonly used_heap_size: number
  readonly external_memory: number
}): number {
  return (statistics.used_heap_size + statistics.external_memory) / 2 ** 20
}

/** The heap of one thread. */
export interface MonitoredHeap {
  readonly mibMax: number
  /** See `usedMiB`; undefined if the thread is gone. */
  usedMiB(): Promise<number | undefined>
  /** Requests a garbage collection. The thread reports through `collected` on its next turn. */
  collect(): void
  /** Called, possibly repeatedly, when the heap exceeds its limit. */
  full(): void
}

interface HeapCheck {
  /** When the thread was asked to collect. */
  askedMs: number | undefined
  /** A query is pending. A thread stuck in native code never responds. */
  isUnderWay: boolean
}

/**
 * A responsive thread gets to collect garbage before it is terminated. Allocating gigabytes between two polls can
 * still abort the process.
 */
export class HeapMonitor {
  readonly #clock: Clock
  readonly #processMiB: () => number
  readonly #heaps = new Map<MonitoredHeap, HeapCheck>()
  #alarm: Alarm | undefined = undefined
  /** Minimum process memory since all heaps were last checked. */
  #leastMiB = 0
  #isCalm = false

  /** @param processMiB returns the resident set size */
  constructor(clock: Clock, processMiB: () => number) {
    this.#clock = clock
    this.#processMiB = processMiB
  }

  add(heap: MonitoredHeap): void {
    this.#heaps.set(heap, { askedMs: undefined, isUnderWay: false })
    if (this.#alarm === undefined) this.#wait()
  }

  remove(heap: MonitoredHeap): void {
    this.#heaps.delete(heap)
    if (this.#heaps.size > 0) return
    this.#alarm?.cancel()
    this.#alarm = undefined
  }

  /** The thread has collected its garbage. */
  collected(heap: MonitoredHeap, leftMiB: number): void {
    const check = this.#heaps.get(heap)
    if (check === undefined) return
    check.askedMs = undefined
    if (leftMiB > heap.mibMax) heap.full()
  }

  #wait(): void {
    const ms = this.#isCalm ? idlePollMs : pollMs
    this.#alarm = this.#clock.alarm(nextTickMs(this.#clock.now(), ms), () => {
      this.#checkAll()
      this.#wait()
    })
  }

  /** Checks process memory first, because querying a thread wakes it. */
  #checkAll(): void {
    const processMiB = this.#processNow()
    this.#leastMiB = Math.min(this.#leastMiB, processMiB)
    const hasGrown = processMiB - this.#leastMiB >= growthMiBMin
    if (hasGrown) this.#leastMiB = processMiB
    this.#isCalm = !hasGrown && this.#heaps.values().every(({ askedMs }) => askedMs === undefined)
    for (const [heap, check] of this.#heaps) {
      if ((hasGrown || check.askedMs !== undefined) && !check.isUnderWay) void this.#check(heap, check)
    }
  }

  /** Reading the RSS fails when file descriptors run out; all heaps are then checked. */
  #processNow(): number {
    try {
      return this.#processMiB()
    } catch {
      return Infinity
    }
  }

  async #check(heap: MonitoredHeap, check: HeapCheck): Promise<void> {
    check.isUnderWay = true
    const holdsMiB = (await heap.usedMiB()) ?? 0
    check.isUnderWay = false
    if (!this.#heaps.has(heap)) return
    const nowMs = this.#clock.now()
    if (holdsMiB <= heap.mibMax) check.askedMs = undefined
    else if (holdsMiB > heap.mibMax + excessMiBMax) heap.full()
    else if (check.askedMs === undefined) {
      check.askedMs = nowMs
      heap.collect()
    } else if (nowMs - check.askedMs >= collectMsMax) heap.full()
  }
}
