// Fires the timers that an avatar has stored. Missed repetitions are skipped.
import type { Timer } from '../avatar/protocol.ts'

/** Keeps a delay within the range of `setTimeout`. */
const longestWaitMs = 3_600_000
/** The timers of all avatars fire on this grid, so that their events share thread wake-ups and journal writes. */
const tickMs = 20

export class TimerSchedule {
  readonly #fire: (name: string) => void
  #entries: { timer: Timer; nextMs: number }[] = []
  #timeout: NodeJS.Timeout | undefined

  constructor(fire: (name: string) => void) {
    this.#fire = fire
  }

  /** A single timer that is still listed fires again, because its event has not been handled. */
  replace(timers: readonly Timer[]): void {
    this.#entries = timers.map((timer) => {
      const known = this.#entries.find(
        (entry) => entry.timer.name === timer.name && entry.timer.dueMs === timer.dueMs,
      )
      return { timer, nextMs: timer.everyMs > 0 && known !== undefined ? known.nextMs : timer.dueMs }
    })
    this.#wait()
  }

  #wait(): void {
    clearTimeout(this.#timeout)
    const dueMs = Math.min(...this.#entries.map(({ nextMs }) => nextMs))
    const delayMs = Math.ceil(dueMs / tickMs) * tickMs - Date.now()
    if (delayMs !== Infinity)
      this.#timeout = setTimeout(() => this.#fireDue(), Math.max(1, Math.min(delayMs, longestWaitMs)))
  }

  #fireDue(): void {
    const nowMs = Date.now()
    for (const entry of this.#entries.filter(({ nextMs }) => nextMs <= nowMs)) {
      const { name, dueMs, everyMs } = entry.timer
      entry.nextMs = everyMs === 0 ? Infinity : nowMs + everyMs - ((nowMs - dueMs) % everyMs)
      this.#fire(name)
    }
    this.#wait()
  }
}
