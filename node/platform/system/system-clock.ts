// The `Clock` implementation backed by Node.js timers.
// The global `performance` is a getter, which costs a third of a clock read.
import { performance } from 'node:perf_hooks'
import { queueOutOfContext } from '../../../runtime/cell/context.ts'
import { invariant } from '../../../runtime/base/invariant.ts'
import type { Alarm, Clock } from '../../../runtime/contracts/clock.ts'

/** The Node.js timer limit, about 24.8 days. Longer timers fire immediately. */
const timeoutMsMax = 2_147_483_647

/** The real Clock. An alarm keeps the process alive until it has run or is cancelled. */
export class SystemClock implements Clock {
  /** This thread's time origin, comparable across threads. */
  get originMs(): number {
    return performance.timeOrigin
  }

  now(): number {
    return performance.now()
  }

  wall(): number {
    return Date.now()
  }

  alarm(atMs: number, run: () => void): Alarm {
    return new SystemAlarm(atMs, run, false)
  }

  /** An alarm that does not keep the process alive. */
  backgroundAlarm(atMs: number, run: () => void): Alarm {
    return new SystemAlarm(atMs, run, true)
  }

  soon(run: () => void): void {
    queueOutOfContext(run)
  }

  nowOrSoon(run: () => void): void {
    run()
  }

  later(run: () => void): void {
    setImmediate(run)
  }
}

class SystemAlarm implements Alarm {
  readonly #atMs: number
  readonly #run: () => void
  readonly #isBackground: boolean
  #timeout: NodeJS.Timeout

  constructor(atMs: number, run: () => void, isBackground: boolean) {
    invariant(!Number.isNaN(atMs), 'An alarm was set to a time that is not a number')
    this.#atMs = atMs
    this.#run = run
    this.#isBackground = isBackground
    this.#timeout = this.#wait()
  }

  cancel(): void {
    clearTimeout(this.#timeout)
  }

  #wait(): NodeJS.Timeout {
    const leftMs = Math.ceil(this.#atMs - performance.now())
    const timeout = setTimeout(() => this.#elapsed(), Math.min(Math.max(leftMs, 0), timeoutMsMax))
    return this.#isBackground ? timeout.unref() : timeout
  }

  // Timers count whole milliseconds from the start of the loop turn, so they can fire up to 1 ms early.
  #elapsed(): void {
    if (performance.now() < this.#atMs) this.#timeout = this.#wait()
    else this.#run()
  }
}
