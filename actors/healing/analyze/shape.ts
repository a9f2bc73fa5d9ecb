// Measures how unlike all earlier stretches the latest stretch of a series is: a streaming left matrix profile.

/** Points of one stretch. */
const stretchPoints = 12
/** Points that are kept for comparison. */
const historyPoints = 512
/** Stretches that are compared before the usual distance counts as known. */
const warmupStretches = 6 * stretchPoints
/** The usual distance is a peak that halves in about 350 points, so that an anomaly is found again when it recurs. */
const decay = 0.998

export class ShapeNovelty {
  readonly #span: number
  readonly #points: number[] = []
  /** The latest distances, which overlap the current stretch and so do not count as usual yet. */
  readonly #delayed: number[] = []
  #usual = 0
  #stretches = 0
  #sum = 0
  #count = 0
  #novelty = 0
  #pointsSinceGap = Infinity

  /** Each point is the mean of `span` samples. */
  constructor(span: number) {
    this.#span = span
  }

  /** A missing sample shifts the phase, so a stretch that spans one is not judged. */
  markGap(): void {
    this.#pointsSinceGap = 0
    this.#novelty = 0
  }

  /** By what share the distance to the most similar stretch exceeds the usual one. `noise` is the smallest distance that counts. */
  next(value: number, noise: number): number {
    this.#sum += value
    if (++this.#count % this.#span !== 0) return this.#novelty
    if (this.#points.push(this.#sum / this.#span) > historyPoints) this.#points.shift()
    this.#sum = 0
    if (++this.#pointsSinceGap <= stretchPoints || this.#points.length < 4 * stretchPoints) return 0
    const distance = nearestDistance(this.#points)
    if (this.#delayed.push(distance) > stretchPoints)
      this.#usual = Math.max(this.#usual * decay, this.#delayed.shift() as number)
    if (++this.#stretches < warmupStretches) return 0
    this.#novelty = Math.max(0, distance / Math.max(this.#usual, noise, Number.MIN_VALUE) - 1)
    return this.#novelty
  }
}

/** The root mean square difference between the last stretch and the most similar one that does not overlap it. */
function nearestDistance(points: readonly number[]): number {
  const last = points.length - stretchPoints
  let nearest = Infinity
  for (let start = last - stretchPoints; start >= 0; start--) {
    let sum = 0
    for (let offset = stretchPoints - 1; offset >= 0 && sum < nearest; offset--) {
      const difference = (points[start + offset] as number) - (points[last + offset] as number)
      sum += difference * difference
    }
    if (sum < nearest) nearest = sum
  }
  return Math.sqrt(nearest / stretchPoints)
}
