// Waits for conditions that depend on the output of other processes.
import { SystemClock } from '../../../node/system-clock.ts'

export class Ear {
  readonly #waits = new Set<() => void>()
  readonly #clock = new SystemClock()

  /** Re-evaluates all pending conditions. */
  readonly heard = (): void => {
    for (const look of this.#waits) look()
  }

  /** @returns false on timeout */
  async until(isSo: () => boolean, ms: number): Promise<boolean> {
    if (isSo()) return true
    return await new Promise((resolve) => {
      const done = (is: boolean): void => {
        alarm.cancel()
        this.#waits.delete(look)
        resolve(is)
      }
      const look = (): void => {
        if (isSo()) done(true)
      }
      const alarm = this.#clock.alarm(this.#clock.now() + ms, () => done(isSo()))
      this.#waits.add(look)
    })
  }

  async pass(ms: number): Promise<void> {
    await this.until(() => false, ms)
  }
}
