// Attributes thread time to actors by sampling, to avoid a clock read per message.
import type { Clock } from '../../contracts/clock.ts'

/** Duration at which a span or turn counts as slow, in milliseconds. */
const slowMsMin = 0.0625
/** Turns timed individually after an unattributable slow span, and after one that may include idle time. */
const exactTurnsMax = 4_096
const exactTurnsAfterIdle = 64
/** Fast turns after which a slow actor is no longer timed individually. */
const provenTurns = 64
/** Maximum number of actors timed individually. */
const suspectsMax = 1_024
/** Microseconds stored in `cpu`; with the flag bit the value stays an unboxed small integer. */
const microsecondsMax = 2 ** 29

export interface Metered {
  /** Microseconds shifted left by one. The low bit enables per-turn timing. */
  cpu: number
}

/**
 * The scheduler reads the clock once per span of up to 32 messages. Spans are attributed as follows:
 *
 * - A single-turn span is charged exactly. This covers slow messages.
 * - A short multi-turn span is charged to its last turn. Span lengths are dithered, so this is correct on average.
 * - A long multi-turn span is not charged. All turns are then timed for a while, and slow actors for longer.
 *
 * A pump started by a microtask does not read the clock first, so its span may include idle time. One in up to 32
 * such pumps is timed per turn and weighted. The meter measures elapsed time, including preemption. It misses code
 * after a handler's first `await` and code outside turns.
 */
export class CpuMeter<R extends Metered> {
  readonly #clock: Clock
  readonly #carry: (runnable: R, microseconds: number) => void
  readonly #slowRunnables = new Map<R, number>()
  /** 1 while every turn is timed, otherwise 0. */
  timing = 0
  #exactTurns = 0
  #sinceMs: number
  #isKnown = false
  /** Number of pumps that this sample represents; 0 if not sampled. */
  #weight = 0
  #pumps = 0
  #untilSample = 1
  #ditherState = 1
  /** Fractional microseconds carried to the next charge. */
  #rest = 0

  /** @param carry receives microseconds that overflow `cpu` */
  constructor(clock: Clock, carry: (runnable: R, microseconds: number) => void) {
    this.#clock = clock
    this.#carry = carry
    this.#sinceMs = clock.now()
  }

  /** Starts a span at a known time. */
  start(nowMs: number): void {
    this.#sinceMs = nowMs
    this.#isKnown = true
    this.#weight = 0
    this.timing = this.#exactTurns > 0 ? 1 : 0
  }

  /**
   * Starts a pump without a clock read.
   * @param every the sampling interval, in pumps
   */
  begin(every: number): void {
    this.#pumps++
    this.#isKnown = false
    if (--this.#untilSample > 0 && this.#untilSample < every) return
    this.#weight = this.#pumps
    this.#pumps = 0
    this.timing = 1
    this.#untilSample = this.dithered(every)
  }

  /** Records an individually timed turn. */
  timed(runnable: R, tookMs: number): void {
    if (this.#exactTurns > 0 && --this.#exactTurns === 0 && this.#weight === 0) this.timing = 0
    this.#sinceMs += tookMs
    const isMarkedSlow = (runnable.cpu & 1) !== 0
    if (tookMs >= slowMsMin) {
      this.#charge(runnable, tookMs)
      this.#markSlow(runnable)
      return
    }
    // A slow actor is timed in every pump, so it needs no weighting.
    this.#charge(runnable, isMarkedSlow || this.#weight === 0 ? tookMs : tookMs * this.#weight)
    if (!isMarkedSlow) return
    const left = (this.#slowRunnables.get(runnable) ?? 0) - 1
    if (left > 0) this.#slowRunnables.set(runnable, left)
    else this.#clear(runnable)
  }

  /**
   * Ends the span and starts the next.
   * @param isAlone whether `last` had the span's only turn
   */
  endSpan(nowMs: number, last: R, isAlone: boolean): void {
    const tookMs = nowMs - this.#sinceMs
    if (this.#isKnown) {
      if (tookMs < slowMsMin || isAlone) this.#charge(last, tookMs)
      if (tookMs >= slowMsMin) {
        if (isAlone) this.#markSlow(last)
        else this.#exactTurns = exactTurnsMax
      }
    } else if (tookMs >= slowMsMin && this.#exactTurns === 0) this.#exactTurns = exactTurnsAfterIdle
    this.start(nowMs)
  }

  /** Ends a pump whose run queue is empty. */
  end(last: R): void {
    if (this.#isKnown && this.timing === 0) this.#charge(last, this.#clock.now() - this.#sinceMs)
    this.#weight = 0
    this.timing = this.#exactTurns > 0 ? 1 : 0
  }

  /** Jitters the interval to avoid aliasing with periodic workloads. */
  dithered(every: number): number {
    this.#ditherState = (Math.imul(this.#ditherState, 1_103_515_245) + 12_345) & 0x7f_ff_ff_ff
    return every < 8 ? every : every - ((this.#ditherState >>> 12) & 3)
  }

  #charge(runnable: R, tookMs: number): void {
    // Rounding can make the sum slightly negative.
    const microseconds = Math.max(0, tookMs * 1_000 + this.#rest)
    const whole = Math.floor(microseconds)
    this.#rest = microseconds - whole
    const sum = (runnable.cpu >>> 1) + whole
    if (sum < microsecondsMax) {
      runnable.cpu += whole * 2
      return
    }
    runnable.cpu &= 1
    this.#carry(runnable, sum)
  }

  #markSlow(runnable: R): void {
    // Reinsert to refresh the LRU position.
    this.#slowRunnables.delete(runnable)
    this.#slowRunnables.set(runnable, provenTurns)
    runnable.cpu |= 1
    if (this.#slowRunnables.size <= suspectsMax) return
    for (const oldest of this.#slowRunnables.keys()) {
      this.#clear(oldest)
      return
    }
  }

  #clear(runnable: R): void {
    this.#slowRunnables.delete(runnable)
    runnable.cpu &= ~1
  }
}
