// Lets all waiting reads share one check.
import { coalesce } from '../../../../runtime/base/coalesce.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'

export class SharedCheck {
  readonly #clock: Clock
  readonly #run: () => Promise<void>
  /** When the last completed check began. */
  #checkedMs: number | undefined = undefined

  constructor(clock: Clock, check: () => Promise<void>) {
    this.#clock = clock
    this.#run = coalesce(
      async () => {
        const startMs = clock.now()
        await check()
        this.#checkedMs = startMs
      },
      // The reads that the last check has released make their next calls in this turn of the event loop.
      () => new Promise((resolve) => clock.later(resolve)),
    )
  }

  /** Resolves after a check that began after this call, or less than `staleMs` before it. */
  wait(staleMs = 0): Promise<void> {
    const isRecent =
      staleMs > 0 && this.#checkedMs !== undefined && this.#clock.now() - this.#checkedMs < staleMs
    return isRecent ? Promise.resolve() : this.#run()
  }
}
