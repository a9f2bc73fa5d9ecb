// Polls the journal and activates entities that have due reminders or undelivered reliable messages.
import type { Alarm, Clock } from '../../runtime/contracts/clock.ts'
import type { Journal } from '../../runtime/contracts/journal.ts'

/** Maximum activations per poll. */
export const wakesAtOnceMax = 1_000
/** Minimum poll interval, which batches journal changes. */
export const reminderPollMsMin = 1_000
/** Maximum poll interval, because due times use the wall clock, which can jump. */
export const reminderPollMsMax = 60_000

export interface ReminderPollerDeps {
  readonly clock: Clock
  readonly journal: Journal
  /** Activates an entity. Does nothing if it is active or the path is not an entity's. */
  wake(path: string): void
}

export class ReminderPoller {
  readonly #deps: ReminderPollerDeps
  #alarm: Alarm | undefined = undefined
  #alarmMs = Infinity
  #unsubscribe: (() => void) | undefined = undefined
  #isClosed = false

  constructor(deps: ReminderPollerDeps) {
    this.#deps = deps
  }

  /** Polls now and after journal appends. Idempotent. */
  start(): void {
    if (this.#unsubscribe !== undefined || this.#isClosed) return
    this.#unsubscribe = this.#deps.journal.onTip(() => this.#pollIn(reminderPollMsMin))
    this.#pollIn(0)
  }

  close(): void {
    this.#isClosed = true
    this.#alarm?.cancel()
    this.#unsubscribe?.()
  }

  #pollIn(pauseMs: number): void {
    const { clock } = this.#deps
    const atMs = clock.now() + pauseMs
    if (this.#isClosed || atMs >= this.#alarmMs) return
    this.#alarm?.cancel()
    this.#alarmMs = atMs
    this.#alarm = clock.alarm(atMs, () => {
      this.#alarmMs = Infinity
      void this.#poll()
    })
  }

  async #poll(): Promise<void> {
    const { clock, journal, wake } = this.#deps
    const nowMs = clock.wall()
    try {
      const due = await journal.wakes(nowMs, wakesAtOnceMax)
      for (const { id } of due) wake(id)
      const next = (await journal.wakes(Infinity, due.length + 1))[due.length]
      const pauseMs = next === undefined ? Infinity : next.wakeMs - nowMs
      this.#pollIn(Math.min(reminderPollMsMax, Math.max(reminderPollMsMin, pauseMs)))
    } catch {
      // Journal failures are reported to writers, and a closed journal is not an error here.
      this.#pollIn(reminderPollMsMax)
    }
  }
}
