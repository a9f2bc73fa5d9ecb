// Schedules the council's next turn, on input or at a deadline.
import type { Alarm, Clock } from '../../../runtime/clock.ts'

export class TurnScheduler {
  readonly #clock: Clock
  readonly #turn: () => void
  #isNext = false
  #alarm: Alarm | undefined
  #alarmAt = Infinity

  constructor(clock: Clock, turn: () => void) {
    this.#clock = clock
    this.#turn = turn
  }

  /** Batches the input of one event loop turn into one message per peer and one sync. */
  next(): void {
    if (this.#isNext) return
    this.#isNext = true
    this.#clock.later(() => {
      this.#isNext = false
      this.#turn()
    })
  }

  /** Schedules a turn at `atMs` unless an earlier one is scheduled. */
  scheduleAt(atMs: number): void {
    if (atMs >= this.#alarmAt && this.#alarm !== undefined) return
    this.#alarm?.cancel()
    this.#alarmAt = atMs
    this.#alarm = atMs === Infinity ? undefined : this.#clock.alarm(atMs, () => this.#onTimer())
  }

  #onTimer(): void {
    this.#alarm = undefined
    this.#alarmAt = Infinity
    this.#turn()
  }

  stop(): void {
    this.#alarm?.cancel()
    this.#alarm = undefined
  }
}
