// Measures how long lease renewals take, and derives a lease that is long enough for a slow database.

/** The longest that a lease in PostgreSQL grows while renewals are slow, unless `lease_ms` is longer. */
export const grownLeaseMsMax = 12_000
/** A lease starts when its renewal is sent, so it must last for that renewal and the next. The third is a margin. */
const renewalsPerLease = 3
const windowMs = 60_000
const typicalSampleCount = 5

export class RenewalTimes {
  #samples: { readonly endMs: number; readonly commitMs: number; readonly tookMs: number }[] = []

  /** The lease that the last minute's slowest renewal needs. */
  get neededLeaseMs(): number {
    const slowestMs = Math.max(0, ...this.#samples.map(({ tookMs }) => tookMs))
    return Math.min(grownLeaseMsMax, renewalsPerLease * slowestMs)
  }

  /** The median of the latest renewals, which one pause of this process does not raise. */
  get typicalMs(): number {
    const latest = this.#samples.slice(-typicalSampleCount).map(({ commitMs }) => commitMs)
    return latest.toSorted((a, b) => a - b)[Math.floor((latest.length - 1) / 2)] ?? 0
  }

  /** @param endMs when the lease began to count, which may take a read of the log after the commit */
  record(sentMs: number, committedMs: number, endMs: number): void {
    this.#samples = this.#samples.filter((sample) => endMs - sample.endMs < windowMs)
    this.#samples.push({ endMs, commitMs: committedMs - sentMs, tookMs: endMs - sentMs })
  }
}
