// Keeps a node's heaps within its memory budget: passivates entities first, then refuses activations, and ends a worker last.
import { nextTickMs } from '../../../runtime/time/next-tick.ts'
import type { Alarm, Clock } from '../../../runtime/contracts/clock.ts'
import type { EntityPresence } from '../entities/active-entities.ts'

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
/** How long heaps are polled after a collection. They can fill the freed pages without the process growing. */
const alertMs = 10_000
/** Shares of a limit. `collect` and `growth` count garbage too, and the others live data only. */
const levels = { passivateHalf: 0.5, passivateAll: 0.7, collect: 0.75, refuse: 0.85, growth: 0.1 }

/** Heap usage, including garbage and external buffers. */
export function usedMiB(statistics: {
  readonly used_heap_size: number
  readonly external_memory: number
}): number {
  return (statistics.used_heap_size + statistics.external_memory) / 2 ** 20
}

/** The heap of one thread. */
export interface MonitoredHeap {
  /** The worker's id; absent for the main thread. */
  readonly id?: number
  readonly mibMax: number
  /** See `usedMiB`; undefined if the thread is gone. */
  usedMiB(): Promise<number | undefined>
  /** Asks the thread to passivate that share of its entities and collect garbage. It reports through `collected`. */
  collect(share: number): void
  /** Ends the thread, and may be called repeatedly. The main thread has none. `isBlocked`: it has not collected. */
  full?(limitMiB: number, isBlocked?: boolean): void
}

interface HeapCheck {
  usedMiB: number
  /** The least usage since the last collection; 0 before the first. */
  liveMiB: number
  entities: EntityPresence
  /** The share of the collection in progress, if there is one. */
  share: number | undefined
  askedMs: number
  /** When a heap that has not grown may be collected again. */
  repeatMs: number
  /** Since when it has been over its limit without collecting. */
  overMs: number | undefined
  /** A query is pending. A thread stuck in native code never responds. */
  isUnderWay: boolean
}

/**
 * A responsive thread gets to collect garbage before it is terminated. Allocating gigabytes between two polls can
 * still abort the process.
 */
export class HeapMonitor {
  readonly #clock: Pick<Clock, 'now' | 'alarm'>
  readonly #budgetMiB: number
  readonly #processMiB: () => number
  readonly #heaps = new Map<MonitoredHeap, HeapCheck>()
  #alarm: Alarm | undefined = undefined
  /** Minimum process memory since all heaps were last checked. */
  #leastMiB = 0
  #isCalm = false
  #alertUntilMs = 0
  #checkedMs = 0
  #isFull = false
  /** Called when activations must stop, and when they may continue. */
  onFull: (isFull: boolean) => void = () => {}

  /** @param processMiB returns the resident set size @param budgetMiB the limit of all heaps together */
  constructor(clock: Pick<Clock, 'now' | 'alarm'>, processMiB: () => number, budgetMiB: number = Infinity) {
    this.#clock = clock
    this.#budgetMiB = budgetMiB
    this.#processMiB = processMiB
  }

  add(heap: MonitoredHeap): void {
    this.#heaps.set(heap, {
      usedMiB: 0,
      liveMiB: 0,
      entities: 'never',
      share: undefined,
      askedMs: 0,
      repeatMs: 0,
      overMs: undefined,
      isUnderWay: false,
    })
    if (this.#alarm === undefined) this.#wait()
  }

  remove(heap: MonitoredHeap): void {
    this.#heaps.delete(heap)
    if (this.#isFull) this.#updateFull()
    if (this.#heaps.size > 0) return
    this.#alarm?.cancel()
    this.#alarm = undefined
  }

  /** The least usage since the last collection, by thread. The main thread is 0. */
  liveMiBByThread(): Map<number, number> {
    return new Map(Array.from(this.#heaps, ([{ id = 0 }, { liveMiB }]) => [id, liveMiB]))
  }

  /** Called for each activation, because a burst of them can fill a small heap between two polls. */
  expectGrowth(): void {
    if (this.#clock.now() - this.#checkedMs >= pollMs / 10) this.#checkAll()
  }

  /** The thread has collected its garbage. */
  collected(heap: MonitoredHeap, leftMiB: number, entities: EntityPresence = 'never'): void {
    const check = this.#heaps.get(heap)
    if (check === undefined) return
    const nowMs = this.#clock.now()
    const { share } = check
    check.usedMiB = check.liveMiB = leftMiB
    check.entities = entities
    check.share = check.overMs = undefined
    // Collections that free nothing take at most a tenth of the time.
    check.repeatMs = nowMs + Math.max(collectMsMax, 10 * (nowMs - check.askedMs))
    this.#alertUntilMs = nowMs + alertMs
    const pressure = this.#pressure(heap, check, 'liveMiB')
    const hasEntities = entities === 'active'
    if (hasEntities && share === 0 && pressure > levels.passivateHalf) heap.collect((check.share = 0.5))
    else if (hasEntities && share === 0.5 && pressure > levels.passivateAll) heap.collect((check.share = 1))
    else {
      this.#endOversized()
      this.#updateFull()
    }
  }

  #endOversized(): void {
    for (const [heap, { share, liveMiB }] of this.#heaps) {
      const limitMiB = this.#limitMiB(heap, liveMiB)
      if (heap.full !== undefined && share === undefined && liveMiB > limitMiB) return heap.full(limitMiB)
    }
  }

  /** The share in use of the heap's own limit or of the budget, whichever is greater. */
  #pressure(heap: MonitoredHeap, check: HeapCheck, measure: 'usedMiB' | 'liveMiB'): number {
    const totalMiB = this.#heaps.values().reduce((sum, one) => sum + one[measure], 0)
    return Math.max(check[measure] / heap.mibMax, totalMiB / this.#budgetMiB)
  }

  /** Only the largest heap is ended for exceeding the budget, and not for memory that others may still free. */
  #limitMiB(heap: MonitoredHeap, sizeMiB: number): number {
    let leftMiB = this.#budgetMiB
    for (const [other, { liveMiB, share }] of this.#heaps) {
      if (other === heap) continue
      if (liveMiB > sizeMiB) return heap.mibMax
      if (share === undefined) leftMiB -= liveMiB
    }
    return Math.min(heap.mibMax, leftMiB)
  }

  /**
   * A heap that is being collected can prolong a refusal but not start one. A thread that has passivated all its entities
   * still counts: it would get the next activation, and a handler that leaks would then fill it until it is ended.
   */
  #updateFull(): void {
    const heaps = [...this.#heaps].filter(([, { share }]) => this.#isFull || share === undefined)
    const isFull =
      heaps.reduce((sum, [, { liveMiB }]) => sum + liveMiB, 0) > levels.refuse * this.#budgetMiB ||
      heaps.some(
        ([{ mibMax }, { liveMiB, entities }]) => entities !== 'never' && liveMiB > levels.refuse * mibMax,
      )
    if (isFull !== this.#isFull) this.onFull((this.#isFull = isFull))
  }

  #wait(): void {
    const ms = this.#isCalm ? idlePollMs : pollMs
    this.#alarm = this.#clock.alarm(nextTickMs(this.#clock.now(), ms), () => {
      this.#checkAll()
      this.#wait()
    })
  }

  /**
   * Workers are queried only if the process has grown, because a query wakes them. The main heap is always read: it has
   * no headroom, and can reach V8's limit in pages that the process already has.
   */
  #checkAll(): void {
    this.#checkedMs = this.#clock.now()
    const processMiB = this.#processNow()
    this.#leastMiB = Math.min(this.#leastMiB, processMiB)
    const hasGrown = processMiB - this.#leastMiB >= growthMiBMin
    if (hasGrown) this.#leastMiB = processMiB
    const isAlert = this.#isFull || this.#clock.now() < this.#alertUntilMs || this.#isNearlyFull()
    this.#isCalm = !hasGrown && !isAlert && this.#heaps.values().every(({ share }) => share === undefined)
    for (const [heap, check] of this.#heaps) {
      const isMain = heap.full === undefined
      if (!check.isUnderWay && (isMain || !this.#isCalm)) void this.#check(heap, check)
    }
  }

  /** A small heap could otherwise pass from below the level of refusal to its limit between two checks. */
  #isNearlyFull(): boolean {
    return this.#heaps
      .entries()
      .some(([heap, check]) => this.#pressure(heap, check, 'liveMiB') > levels.collect)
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
    check.usedMiB = holdsMiB
    check.liveMiB = Math.min(check.liveMiB, holdsMiB)
    if (this.#isFull) this.#updateFull()
    const limitMiB = heap.full === undefined ? Infinity : this.#limitMiB(heap, holdsMiB)
    const excessMiB = holdsMiB - limitMiB
    check.overMs = excessMiB > 0 ? (check.overMs ?? nowMs) : undefined
    if (excessMiB > excessMiBMax || nowMs - (check.overMs ?? nowMs) >= collectMsMax)
      heap.full?.(limitMiB, true)
    else if (check.share === undefined && (excessMiB > 0 || this.#isCollectionDue(heap, check))) {
      check.askedMs = nowMs
      heap.collect((check.share = 0))
    }
  }

  #isCollectionDue(heap: MonitoredHeap, check: HeapCheck): boolean {
    if (this.#pressure(heap, check, 'usedMiB') <= levels.collect) return false
    const stepMiB = levels.growth * Math.min(heap.mibMax, this.#budgetMiB / this.#heaps.size)
    if (check.usedMiB - check.liveMiB >= stepMiB) return true
    // A heap that does not grow may hold the idle entities, or data that has since become garbage.
    const hasOtherGrown = this.#heaps.values().some(({ share }) => share !== undefined)
    return (this.#isFull || hasOtherGrown) && this.#clock.now() >= check.repeatMs
  }
}
