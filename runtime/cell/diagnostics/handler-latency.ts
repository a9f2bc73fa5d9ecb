// Times every handler of a thread, in one histogram per definition.
import type { Clock } from '../../contracts/clock.ts'

/** The inclusive upper bounds of the buckets. One more bucket holds all longer durations. */
export const latencyBoundsMs: readonly number[] = [
  0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 5_000, 10_000,
  30_000, 60_000,
]

/** Handlers from their start until their writes are durable. The time in the mailbox is not included. */
export interface LatencyHistogram {
  count: number
  /** Handlers that threw or were abandoned. They are also in `count` and in the buckets. */
  failed: number
  sumMs: number
  /** Handlers per bucket of `latencyBoundsMs`; not cumulative. */
  readonly buckets: number[]
}

interface Timed {
  readonly definition: { readonly name: string }
}

export function emptyHistogram(): LatencyHistogram {
  return {
    count: 0,
    failed: 0,
    sumMs: 0,
    buckets: Array.from({ length: latencyBoundsMs.length + 1 }, () => 0),
  }
}

/** Adds `other` to `sum`, or subtracts it. Returns `sum`. */
export function addHistogram(
  sum: LatencyHistogram,
  other: Readonly<LatencyHistogram>,
  sign: 1 | -1 = 1,
): LatencyHistogram {
  sum.count += sign * other.count
  sum.failed += sign * other.failed
  sum.sumMs += sign * other.sumMs
  for (const [index, count] of other.buckets.entries())
    sum.buckets[index] = (sum.buckets[index] ?? 0) + sign * count
  return sum
}

/**
 * Estimates a quantile in milliseconds as Prometheus does: linearly within its bucket, and at most the last bound.
 * Undefined for an empty histogram.
 * @param share from 0 to 1
 */
export function latencyQuantile(
  { count, buckets }: Pick<LatencyHistogram, 'count' | 'buckets'>,
  share: number,
): number | undefined {
  if (count === 0) return undefined
  let rank = share * count
  for (const [index, upperMs] of latencyBoundsMs.entries()) {
    const [inBucket = 0, lowerMs = 0] = [buckets[index], latencyBoundsMs[index - 1]]
    if (inBucket > 0 && rank <= inBucket) return lowerMs + ((upperMs - lowerMs) * rank) / inBucket
    rank -= inBucket
  }
  return latencyBoundsMs.at(-1)
}

/** An actor has at most one exclusive handler, and a thread runs at most one synchronous part of a handler. */
export class HandlerLatencies {
  readonly byDefinition: Map<string, LatencyHistogram> = new Map()
  readonly #clock: Clock
  readonly #awaitedSinceMs = new WeakMap<Timed, number>()
  #running: Timed | undefined = undefined
  #runningSinceMs = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  begin(actor: Timed): void {
    this.#running = actor
    this.#runningSinceMs = this.#clock.now()
  }

  /** The handler continues asynchronously. */
  suspend(actor: Timed): void {
    if (this.#running !== actor) return
    this.#awaitedSinceMs.set(actor, this.#runningSinceMs)
    this.#running = undefined
  }

  /** Returns the duration. Has no effect without a `begin`, as for a system message, or for a stashed message. */
  end(actor: Timed, outcome: 'returned' | 'failed' | 'stashed'): number | undefined {
    const isRunning = this.#running === actor
    const sinceMs = isRunning ? this.#runningSinceMs : this.#awaitedSinceMs.get(actor)
    if (isRunning) this.#running = undefined
    else this.#awaitedSinceMs.delete(actor)
    return sinceMs === undefined || outcome === 'stashed'
      ? undefined
      : this.record(actor, sinceMs, outcome === 'failed')
  }

  record({ definition: { name } }: Timed, sinceMs: number, hasFailed: boolean): number {
    const tookMs = this.#clock.now() - sinceMs
    let histogram = this.byDefinition.get(name)
    if (histogram === undefined) this.byDefinition.set(name, (histogram = emptyHistogram()))
    addDuration(histogram, tookMs, hasFailed)
    return tookMs
  }
}

export function addDuration(histogram: LatencyHistogram, tookMs: number, hasFailed: boolean): void {
  let index = 0
  while (tookMs > (latencyBoundsMs[index] ?? Infinity)) index++
  histogram.buckets[index] = (histogram.buckets[index] ?? 0) + 1
  histogram.count++
  histogram.sumMs += tookMs
  if (hasFailed) histogram.failed++
}
