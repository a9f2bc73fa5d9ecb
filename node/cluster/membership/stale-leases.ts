// Tracks until when revoked and superseded members may still act. Their actors must not start elsewhere before then.
import { leaseBoundMs, leaseTimingDefault } from '../../../runtime/cluster/failure/timing.ts'
import type { StoreLease } from '../../../runtime/cluster/council/council.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'

export interface StaleLeasesDeps {
  readonly clock: Clock
  storeLease(): StoreLease | undefined
  /** The last stale lease has expired. */
  expired(): void
}

export class StaleLeases {
  readonly #deps: StaleLeasesDeps
  #untilMs = -Infinity
  #pendingReads = 0
  readonly #waiting: ((untilMs: number) => void)[] = []

  constructor(deps: StaleLeasesDeps) {
    this.#deps = deps
  }

  get mayBeValid(): boolean {
    return this.#pendingReads > 0 || this.#deps.clock.now() < this.#untilMs
  }

  /**
   * Call once the end of the members is applied.
   * @param labelledMs the longest lease that their labels declare; a store may have granted a longer lease
   */
  add(members: readonly number[], labelledMs: number): void {
    const store = this.#deps.storeLease()
    if (store === undefined) return this.#extend(labelledMs)
    this.#pendingReads++
    void store.longestMsOf(members).then((storedMs) => {
      this.#pendingReads--
      this.#extend(Math.max(labelledMs, storedMs))
      for (const run of this.#waiting.splice(0)) this.whenKnown(run)
    })
  }

  /** Calls `run` with the time at which all stale leases have expired, at once unless the store must be read first. */
  whenKnown(run: (untilMs: number) => void): void {
    if (this.#pendingReads > 0) this.#waiting.push(run)
    else run(this.#untilMs)
  }

  #extend(leaseMs: number): void {
    const { clock, expired } = this.#deps
    const untilMs = clock.now() + leaseBoundMs({ ...leaseTimingDefault, leaseMs })
    if (untilMs <= this.#untilMs) return
    this.#untilMs = untilMs
    clock.alarm(untilMs, () => {
      if (this.#untilMs === untilMs && this.#pendingReads === 0) expired()
    })
  }
}
