// A streaming anomaly detector: sums the novelty of a series' value, jumps, level, volatility, shape and seasonal pattern.
import { AverageNovelty, JumpNovelty, SeasonalResidual, ValueNovelty } from './novelty.ts'
import { ShapeNovelty } from './shape.ts'

/** The score from which a sample counts as anomalous. */
export const anomalyThreshold = 0.5

const noveltyAtThreshold = 0.07
/** For this many samples after an anomaly, only a much larger one is reported. */
const quietSamples = 60
const hourMs = 3_600_000

export interface DetectorOptions {
  /** Initial samples that score 0; default 32. */
  readonly warmup?: number
}

export class AnomalyDetector {
  readonly #warmup: number
  readonly #values = new ValueNovelty()
  readonly #levels = [new AverageNovelty(4), new AverageNovelty(16)]
  readonly #volatility = new AverageNovelty(16)
  readonly #jumps = new JumpNovelty()
  readonly #shapes = [new ShapeNovelty(1), new ShapeNovelty(4)]
  readonly #seasons = [
    { residual: new SeasonalResidual(hourMs / 2, 48), novelty: new AverageNovelty(4), weight: 1 },
    { residual: new SeasonalResidual(hourMs, 168), novelty: new AverageNovelty(4), weight: 0.5 },
  ]
  #count = 0
  #previous: number | undefined
  #clock = { atMs: Number.NaN, intervalMs: Number.NaN }
  #reported = { count: -Infinity, novelty: 0 }

  constructor({ warmup = 32 }: DetectorOptions = {}) {
    this.#warmup = warmup
  }

  /** Scores a sample from 0 to 1, then learns it. A value that is not finite scores 0 and is ignored. */
  score(value: number, atMs: number = Number.NaN): number {
    const intervalMs = atMs - this.#clock.atMs
    if (!Number.isFinite(value) || intervalMs > 1.5 * this.#clock.intervalMs)
      for (const feature of [this.#jumps, ...this.#shapes]) feature.markGap()
    this.#clock = { atMs, intervalMs: intervalMs || this.#clock.intervalMs }
    if (!Number.isFinite(value)) return 0
    // The bounds keep sums and ratios finite.
    const novelty = Math.min(1e6, this.#novelty(Math.max(-1e150, Math.min(1e150, value)), atMs))
    if (++this.#count <= this.#warmup) return 0
    const score = novelty / (novelty + noveltyAtThreshold)
    const isRepeat =
      this.#count - this.#reported.count <= quietSamples && novelty < 4 * this.#reported.novelty
    if (isRepeat) return score / 4
    if (score >= anomalyThreshold) this.#reported = { count: this.#count, novelty }
    return score
  }

  #novelty(value: number, atMs: number): number {
    let sum = this.#values.next(value)
    const { range } = this.#values
    sum += 0.1 * this.#jumps.next(value, 0.05 * range)
    for (const shape of this.#shapes) sum += 0.07 * shape.next(value, 0.02 * range)
    // The averages of a regular series hardly vary, so even a missing sample would stand out in them.
    const noise = 0.5 * range
    for (const level of this.#levels) sum += level.next(value, noise)
    sum += this.#volatility.next(Math.abs(value - (this.#previous ?? value)), noise) / 2
    this.#previous = value
    if (!Number.isFinite(atMs)) return sum
    for (const { residual, novelty, weight } of this.#seasons) {
      const difference = residual.next(value, atMs)
      if (difference !== undefined) sum += weight * novelty.next(difference, noise)
    }
    return sum
  }
}

/** Scores evenly spaced values, each from the earlier ones only. */
export function scoreSeries(values: readonly number[], options?: DetectorOptions): number[] {
  const detector = new AnomalyDetector(options)
  return values.map((value) => detector.score(value))
}
