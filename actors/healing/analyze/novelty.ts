// Measures how far a value lies from earlier ones, as a share of their range, in bounded memory.

/** Samples after which an observed value is forgotten. */
const memorySamples = 16_384
/** Values closer than this share of the range count as the same. */
const resolution = 0.03
const jumpBlockSamples = 64
const jumpBlocks = 64

/** Few samples understate the range, so they need a larger distance. */
function allowance(count: number): number {
  return 8 / count
}

function rangeOf(low: number, high: number): number {
  return Math.max(high - low, 1e-3 * Math.abs(high), Number.MIN_VALUE)
}

/** The distance to the nearest earlier value. It also finds values between two usual levels. */
export class ValueNovelty {
  /** The range of the values before the latest. */
  range = 0
  readonly #lastSeen = new Map<number, number>()
  #count = 0

  next(value: number): number {
    let [low, high, nearest] = [Infinity, -Infinity, Infinity]
    for (const [level, seen] of this.#lastSeen) {
      low = Math.min(low, level)
      high = Math.max(high, level)
      if (Math.abs(level - value) < Math.abs(nearest - value)) nearest = level
      if (this.#count - seen > memorySamples) this.#lastSeen.delete(level)
    }
    this.range = this.#count === 0 ? 0 : rangeOf(low, high)
    const distance = this.#count === 0 ? 1 : Math.abs(nearest - value) / this.range
    this.#lastSeen.set(distance > resolution / 3 ? value : nearest, ++this.#count)
    if (this.#lastSeen.size > 256) this.#merge((this.range * resolution) / 3)
    return distance > resolution ? Math.max(0, distance - allowance(this.#count)) : 0
  }

  #merge(spacing: number): void {
    let kept = -Infinity
    for (const level of [...this.#lastSeen.keys()].toSorted((a, b) => a - b)) {
      if (level - kept < spacing) this.#lastSeen.delete(level)
      else kept = level
    }
  }
}

/** How far a moving average is outside its earlier range. The range lags, so that a drift cannot widen it in step. */
export class AverageNovelty {
  readonly #span: number
  readonly #delayed: number[] = []
  #current = { low: Infinity, high: -Infinity }
  #previous = this.#current
  #average = 0
  #count = 0

  constructor(span: number) {
    this.#span = span
  }

  /** `noise` is the smallest range that counts. */
  next(value: number, noise: number): number {
    this.#average += (value - this.#average) / Math.min(++this.#count, this.#span)
    if (this.#count >= this.#span) this.#delayed.push(this.#average)
    if (this.#delayed.length <= this.#span) return 0
    if (this.#count % (memorySamples / 2) === 0) {
      this.#previous = this.#current
      this.#current = { low: Infinity, high: -Infinity }
    }
    const earlier = this.#delayed.shift() as number
    this.#current.low = Math.min(this.#current.low, earlier)
    this.#current.high = Math.max(this.#current.high, earlier)
    if (this.#count < 32 + 4 * this.#span) return 0
    const low = Math.min(this.#current.low, this.#previous.low)
    const high = Math.max(this.#current.high, this.#previous.high)
    const excess = Math.max(this.#average - high, low - this.#average) / Math.max(rangeOf(low, high), noise)
    return Math.max(0, excess - allowance(this.#count))
  }
}

/** By what share a jump exceeds the usual large ones. It finds spikes on a trend, and spikes that have occurred once or twice. */
export class JumpNovelty {
  /** The largest jump of each block of samples. */
  readonly #peaks: number[] = []
  #peak = 0
  #usual = 0
  #level: number | undefined
  #count = 0

  /** The change across missing samples is no jump. */
  markGap(): void {
    this.#level = undefined
  }

  /** `noise` is the smallest jump that counts. */
  next(value: number, noise: number): number {
    const level = this.#level ?? value
    const jump = Math.abs(value - level)
    const novelty = this.#peaks.length < 5 ? 0 : jump / Math.max(this.#usual, noise, Number.MIN_VALUE) - 1
    this.#level = (level + value) / 2
    this.#peak = Math.max(this.#peak, jump)
    if (++this.#count % jumpBlockSamples === 0) {
      if (this.#peaks.push(this.#peak) > jumpBlocks) this.#peaks.shift()
      this.#peak = 0
      this.#usual = this.#peaks.toSorted((a, b) => b - a)[2] ?? 0
    }
    return Math.max(0, novelty)
  }
}

/** The difference from the mean of the same time slot in earlier periods. */
export class SeasonalResidual {
  readonly #slotMs: number
  readonly #slots: number
  readonly #profile = new Map<number, { mean: number; periods: number }>()
  #open = { slot: -Infinity, sum: 0, count: 0 }

  constructor(slotMs: number, slots: number) {
    this.#slotMs = slotMs
    this.#slots = slots
  }

  /** Undefined until the slot has been seen once. */
  next(value: number, atMs: number): number | undefined {
    const slot = Math.floor(atMs / this.#slotMs)
    if (slot !== this.#open.slot) {
      this.#closeSlot()
      this.#open = { slot, sum: 0, count: 0 }
    }
    this.#open.sum += value
    this.#open.count++
    const usual = this.#profile.get(slot % this.#slots)
    return usual === undefined ? undefined : value - usual.mean
  }

  #closeSlot(): void {
    const { slot, sum, count } = this.#open
    if (count === 0) return
    const usual = this.#profile.get(slot % this.#slots) ?? { mean: 0, periods: 0 }
    usual.mean += (sum / count - usual.mean) / Math.min(++usual.periods, 5)
    this.#profile.set(slot % this.#slots, usual)
  }
}
