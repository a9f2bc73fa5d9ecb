// Estimates the latency and loss of a path from probe round trips.
import { costMsOf } from './path-policy.ts'

const windowSamples = 20
/** Latency is the minimum of this many samples, which filters out queueing and retransmissions. */
const latencySamples = 5
/** TCP hides loss as delay, and retransmits after 200 ms at the earliest. A probe this late counts as lost. */
const lateMs = 180

export class PathQuality {
  readonly #samples: number[] = []
  /** Undefined before the first sample. */
  rttMs: number | undefined = undefined
  /** The share of recent probes that were late, from 0 to 1. */
  loss = 0

  /** Whether there are enough samples to compare this path with another. */
  get isMeasured(): boolean {
    return this.#samples.length >= latencySamples
  }

  /** Whether the estimate is incomplete or changing, so that probes should be frequent. */
  get isUnsettled(): boolean {
    return !this.isMeasured || this.loss > 0 || (this.#samples.at(-1) ?? 0) > 2 * (this.rttMs ?? 0) + 50
  }

  get costMs(): number {
    return costMsOf(this.rttMs ?? 0, this.loss)
  }

  /** @param isBusy an endpoint stalled or had a long send queue, so that a delay says nothing about the path */
  record(sampleMs: number, isBusy: boolean): void {
    const samples = this.#samples
    samples.push(isBusy ? Math.min(sampleMs, this.rttMs ?? sampleMs) : sampleMs)
    if (samples.length > windowSamples) samples.shift()
    const rttMs = Math.min(...samples.slice(-latencySamples))
    this.rttMs = rttMs
    // One late probe among the first few is not 50 % loss.
    this.loss =
      samples.filter((ms) => ms > rttMs + lateMs).length / Math.max(samples.length, windowSamples / 2)
  }
}
