// Remembers a series' mean for each five minutes of the last day.
const slotMs = 300_000
const slots = 288

export class PreviousDay {
  readonly #means = new Float64Array(slots).fill(Number.NaN)
  #open = { slot: -1, sum: 0, count: 0 }

  add(atMs: number, value: number): void {
    const { slot, sum, count } = this.#open
    if (slot !== slotOf(atMs)) {
      if (count > 0) this.#means[slot] = sum / count
      this.#open = { slot: slotOf(atMs), sum: 0, count: 0 }
    }
    this.#open.sum += value
    this.#open.count++
  }

  /** The value a day before a time that is still to come. */
  before(atMs: number): number | undefined {
    const mean = this.#means[slotOf(atMs)]
    return Number.isNaN(mean) ? undefined : mean
  }
}

function slotOf(atMs: number): number {
  return Math.floor(atMs / slotMs) % slots
}
