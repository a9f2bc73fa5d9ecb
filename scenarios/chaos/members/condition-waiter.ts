// Waits for conditions that depend on the output of other processes.
import { SystemClock } from '../../../node/platform/system/system-clock.ts'

export class ConditionWaiter {
  readonly #waits = new Set<() => void>()
  readonly #clock = new SystemClock()
  #isClosed = false

  get isClosed(): boolean {
    return this.#isClosed
  }

  /** Re-evaluates all pending conditions. */
  readonly notify = (): void => {
    for (const check of this.#waits) check()
  }

  /** @returns false on timeout */
  async until(condition: () => boolean, ms: number): Promise<boolean> {
    if (condition()) return true
    if (this.#isClosed) return false
    return await new Promise((resolve) => {
      const done = (is: boolean): void => {
        alarm.cancel()
        this.#waits.delete(check)
        resolve(is)
      }
      const check = (): void => {
        const holds = condition()
        if (holds || this.#isClosed) done(holds)
      }
      const alarm = this.#clock.alarm(this.#clock.now() + ms, () => done(condition()))
      this.#waits.add(check)
    })
  }

  async sleep(ms: number): Promise<void> {
    await this.until(() => false, ms)
  }

  /** Each wait times out at once from now on. */
  close(): void {
    this.#isClosed = true
    this.notify()
  }
}
