// Cooperative scheduler with one run queue, short turns and regular yields to the event loop.
import { outsideOfActors } from './context.ts'
import { CpuMeter } from './diagnostics/cpu-meter.ts'
import type { Clock } from '../contracts/clock.ts'
import type { Metered } from './diagnostics/cpu-meter.ts'
import type { Random } from '../contracts/random.ts'

/** Messages per actor turn; values from 8 to 64 performed equally. */
export const turnMessagesMax = 32
/** Time slice before the scheduler yields to I/O and timers, in milliseconds. */
export const pumpMsMax = 0.25
/** Maximum messages between clock reads; a read costs about two messages. */
const checkMessagesMax = 32

/** The `readyMs` of a runnable that is not queued. */
export const notQueued = -1

/** An intrusive run queue entry. */
export interface Runnable extends Metered {
  runNext: Runnable | undefined
  /** The coarse time at which it was queued, in whole milliseconds, or `notQueued`. */
  readyMs: number
}

/** Processes up to `budget` messages and returns the count. */
export type Turn<R extends Runnable> = (runnable: R, budget: number) => number

/**
 * Favours fairness over throughput. The pump (the run loop) starts in a microtask and yields after `pumpMsMax`. The
 * interval between clock reads adapts to message cost. The time slice spans pumps, so a chain of awaits cannot
 * starve the event loop.
 */
export class Scheduler<R extends Runnable> {
  readonly #clock: Clock
  readonly #turn: Turn<R>
  readonly #wants: (runnable: R) => boolean
  readonly #resumes: ((nowMs: number) => void) | undefined
  readonly #shuffle: Random | undefined
  readonly #meter: CpuMeter<R>
  #first: R | undefined = undefined
  #last: R | undefined = undefined
  #isArmed = false
  #isRunning = false
  #mustYield = false
  #pumpStartMs = 0
  #checkedMs = 0
  #checkEvery = checkMessagesMax
  #checkAfter = checkMessagesMax
  #untilCheck = checkMessagesMax
  #coarseMs = 0
  #recordMs = 0
  #isRecordFresh = false
  #mayRun: (() => boolean) | undefined = undefined
  #isFrozen = false
  /** Histogram of run queue waits: under 1, 2, 4, … 2^30 ms. */
  readonly waits: Uint32Array = new Uint32Array(32)
  readonly #pump: () => void = outsideOfActors(() => {
    this.#meter.begin(this.#checkEvery)
    this.#run()
  })
  readonly #nextPump: () => void = outsideOfActors(() => {
    this.#readClock()
    this.#pumpStartMs = this.#checkedMs
    this.#meter.start(this.#checkedMs)
    this.#mustYield = false
    try {
      this.#resumes?.(this.#checkedMs)
    } finally {
      // Run even after an exception, because nothing else would restart the pump.
      this.#run()
    }
  })

  /**
   * @param on.turn handles a runnable's messages
   * @param on.wants whether to requeue it
   * @param on.carry receives microseconds that overflow `cpu`
   * @param on.resumes called with the time after each yield; must not throw
   * @param shuffle for tests: randomizes the order across actors
   */
  constructor(
    clock: Clock,
    on: {
      turn: Turn<R>
      wants: (runnable: R) => boolean
      carry?: (runnable: R, microseconds: number) => void
      resumes?: (nowMs: number) => void
    },
    shuffle?: Random,
  ) {
    this.#clock = clock
    this.#turn = on.turn
    this.#wants = on.wants
    this.#resumes = on.resumes
    this.#shuffle = shuffle
    this.#meter = new CpuMeter(clock, on.carry ?? (() => undefined))
    this.#readClock()
  }

  /**
   * An integer timestamp for diagnostics, not deadlines: cached between checks inside a pump, exact outside. The
   * coarse time would be stale after an idle period.
   */
  get recordMs(): number {
    if (!this.#isRunning || !this.#isRecordFresh) {
      this.#recordMs = Math.floor(this.#clock.now())
      this.#isRecordFresh = true
    }
    return this.#recordMs
  }

  /** Whether any runnable waits for a turn. */
  get hasReady(): boolean {
    return this.#first !== undefined
  }

  queued(): R[] {
    const queued: R[] = []
    for (let next = this.#first; next !== undefined; next = next.runNext as R | undefined) queued.push(next)
    return queued
  }

  /** Gives these runnables the next turns, as far as they are queued. */
  moveToFront(favoured: ReadonlySet<R>): void {
    if (favoured.size === 0) return
    const queued = this.queued()
    const order = [
      ...queued.filter((one) => favoured.has(one)),
      ...queued.filter((one) => !favoured.has(one)),
    ]
    for (const [index, runnable] of order.entries()) runnable.runNext = order[index + 1]
    this.#first = order[0]
    this.#last = order.at(-1)
  }

  /** Whether the guard has stopped scheduling. */
  get isFrozen(): boolean {
    return this.#isFrozen
  }

  /**
   * Checks `mayRun` before each pump; false freezes scheduling until `thaw`. A suspended process thus notices an
   * expired lease before running actors again.
   */
  guard(mayRun: () => boolean): void {
    this.#mayRun = mayRun
  }

  /** Resumes scheduling, subject to the guard. */
  thaw(): void {
    if (!this.#isFrozen) return
    this.#isFrozen = false
    if (this.#first === undefined) this.#isArmed = false
    else this.#clock.later(this.#nextPump)
  }

  /** Enqueues a runnable unless it is already queued. */
  ready(runnable: R): void {
    if (runnable.readyMs !== notQueued) return
    runnable.readyMs = this.#coarseMs
    if (this.#last === undefined) this.#first = runnable
    else this.#last.runNext = runnable
    this.#last = runnable
    if (!this.#isArmed) this.#arm()
  }

  /** Like `ready`, as the last action of a promise callback: an idle pump starts without another microtask. */
  readyAndRun(runnable: R): void {
    const clock = this.#clock
    if (this.#isArmed || this.#mustYield || clock.nowOrSoon === undefined) return this.ready(runnable)
    this.#isArmed = true
    this.ready(runnable)
    clock.nowOrSoon(this.#pump)
  }

  #arm(): void {
    this.#isArmed = true
    if (this.#mustYield) this.#clock.later(this.#nextPump)
    else this.#clock.soon(this.#pump)
  }

  #run(): void {
    if (this.#mayRun?.() === false) {
      // Stay armed, so only `thaw` restarts the pump.
      this.#isFrozen = true
      return
    }
    this.#isRunning = true
    this.#isRecordFresh = false
    this.#takeTurns()
    this.#isRunning = false
  }

  #takeTurns(): void {
    let runnable = this.#take()
    while (runnable !== undefined) {
      const waitedMs = this.#coarseMs - runnable.readyMs
      const bucket = waitedMs === 0 ? 0 : 32 - Math.clz32(waitedMs)
      this.waits[bucket] = (this.waits[bucket] ?? 0) + 1
      const budget = this.#untilCheck < turnMessagesMax ? this.#untilCheck : turnMessagesMax
      // Count an empty turn as one message, so the clock is still checked.
      const isTimed = ((runnable.cpu | this.#meter.timing) & 1) !== 0
      const handled = (isTimed ? this.#timed(runnable, budget) : this.#turn(runnable, budget)) || 1
      runnable.readyMs = notQueued
      if (this.#wants(runnable)) this.ready(runnable)
      this.#untilCheck -= handled
      if (this.#untilCheck <= 0) {
        this.#check(runnable, handled)
        if (this.#mustYield && this.#first !== undefined) {
          this.#clock.later(this.#nextPump)
          return
        }
      }
      const next = this.#take()
      if (next === undefined) this.#meter.end(runnable)
      runnable = next
    }
    this.#isArmed = false
  }

  #timed(runnable: R, budget: number): number {
    const startMs = this.#clock.now()
    const handled = this.#turn(runnable, budget)
    this.#meter.timed(runnable, this.#clock.now() - startMs)
    return handled
  }

  #take(): R | undefined {
    const first = this.#first
    if (first === undefined) return undefined
    if (this.#shuffle !== undefined) this.#rotate(this.#shuffle)
    const runnable = this.#first ?? first
    // Only `ready` links runnables, and it links what it was given: an R.
    this.#first = runnable.runNext as R | undefined
    if (this.#first === undefined) this.#last = undefined
    runnable.runNext = undefined
    return runnable
  }

  /** Rotates the queue by a random offset. */
  #rotate(random: Random): void {
    for (let places = random.integer(8); places > 0; places--) {
      const moved = this.#first
      if (moved === undefined || moved === this.#last) return
      this.#first = moved.runNext as R | undefined
      moved.runNext = undefined
      if (this.#last !== undefined) this.#last.runNext = moved
      this.#last = moved
    }
  }

  #readClock(): void {
    this.#checkedMs = this.#clock.now()
    this.#coarseMs = Math.floor(this.#checkedMs) | 0
    this.#checkAfter = this.#untilCheck = this.#checkEvery
    this.#isRecordFresh = false
  }

  #check(last: R, handled: number): void {
    const before = this.#checkedMs
    const every = this.#checkAfter
    this.#readClock()
    this.#meter.endSpan(this.#checkedMs, last, handled >= every)
    const eachMs = (this.#checkedMs - before) / every
    const affordable = eachMs > 0 ? Math.floor(pumpMsMax / 4 / eachMs) : checkMessagesMax
    this.#checkEvery = Math.max(1, Math.min(checkMessagesMax, affordable))
    this.#checkAfter = this.#untilCheck = this.#meter.dithered(this.#checkEvery)
    this.#mustYield = this.#checkedMs - this.#pumpStartMs >= pumpMsMax
  }
}
