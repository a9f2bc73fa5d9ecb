// Renews the certificate after two thirds of its lifetime, retrying with backoff.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { backoffMs } from '../../../../runtime/time/backoff.ts'
import type { Alarm, Clock } from '../../../../runtime/contracts/clock.ts'
import type { Leaf } from '../leaf.ts'

/** Bounds of the retry backoff. */
export const renewalRetryMsBounds: readonly [number, number] = [1_000, 300_000]
/** Longest retry delay once the certificate has expired, since the node cannot connect until it is renewed. */
export const expiredRetryMsMax = 5_000
/** Wall clock polling interval; timers do not notice clock jumps. */
export const renewalLookMsMax = 60_000

export interface RenewalOptions {
  readonly clock: Clock
  /** Default `renewalLookMsMax`. */
  readonly pollMs?: number
  /** Returns the current leaf. */
  readonly leaf: () => Leaf
  /** Obtains and installs a new leaf. */
  readonly renew: () => Promise<void>
  /** An attempt failed. `leftMs` is the remaining validity; zero or less means expired. */
  readonly failed: (fault: Fault, leftMs: number) => void
}

/** When renewal is due, in Unix milliseconds. */
export function renewalDueMs({ startsMs, endsMs }: Pick<Leaf, 'startsMs' | 'endsMs'>): number {
  return endsMs - (endsMs - startsMs) / 3
}

export class Renewal {
  readonly #options: RenewalOptions
  #alarm: Alarm | undefined
  #failures = 0
  #isStopped = false

  /** Starts immediately, even with an expired leaf. */
  constructor(options: RenewalOptions) {
    this.#options = options
    this.#check()
  }

  /** Stops scheduling renewals; one in progress continues. */
  stop(): void {
    this.#isStopped = true
    this.#alarm?.cancel()
  }

  #check(): void {
    if (this.#isStopped) return
    const { clock, leaf, pollMs = renewalLookMsMax } = this.#options
    const leftMs = renewalDueMs(leaf()) - clock.wall()
    if (leftMs > 0) this.#scheduleCheck(Math.min(leftMs, pollMs))
    else void this.#renew()
  }

  #scheduleCheck(ms: number): void {
    if (this.#isStopped) return
    const { clock } = this.#options
    this.#alarm = clock.alarm(clock.now() + ms, () => this.#check())
  }

  async #renew(): Promise<void> {
    const { clock, leaf, renew, failed } = this.#options
    try {
      await renew()
      this.#failures = 0
      this.#scheduleCheck(renewalRetryMsBounds[0])
    } catch (error) {
      if (this.#isStopped) return
      const [min, max] = renewalRetryMsBounds
      const leftMs = leaf().endsMs - clock.wall()
      this.#scheduleCheck(backoffMs(min, this.#failures++, leftMs > 0 ? max : expiredRetryMsMax))
      failed(Fault.wrap(error, 'renewal-failed', 'Cannot renew the certificate'), leftMs)
    }
  }
}
