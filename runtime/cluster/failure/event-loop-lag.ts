// Measures local event loop stalls so that they are not mistaken for peer silence.
import { stallKeptMs } from './timing.ts'

/** Normal timer jitter, which is ignored. */
const jitterMs = 20

export class EventLoopLag {
  #stalledMs = 0
  /** Recent stalls, longest first; a longer stall supersedes earlier ones. */
  #recent: { readonly atMs: number; readonly lagMs: number }[] = []

  /** A timer has fired. @param expectedMs when it was due */
  fired(nowMs: number, expectedMs: number): void {
    const lagMs = nowMs - expectedMs
    if (lagMs <= jitterMs) return
    this.#stalledMs += lagMs
    this.#recent = this.#recent.filter((stall) => stall.lagMs > lagMs)
    this.#recent.push({ atMs: nowMs, lagMs })
  }

  /** The current time minus all stalls; silence is measured on this clock. */
  awakeMs(nowMs: number): number {
    return nowMs - this.#stalledMs
  }

  /** The longest stall that ended within `stallKeptMs`; 0 without one. */
  longestMs(nowMs: number): number {
    while (this.#recent[0] !== undefined && nowMs - this.#recent[0].atMs > stallKeptMs) this.#recent.shift()
    return this.#recent[0]?.lagMs ?? 0
  }
}
