// A virtual clock that advances only when a test moves it.
import { SystemClock } from '../../node/platform/system/system-clock.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { invariant } from '../../runtime/base/invariant.ts'
import { AlarmQueue } from './alarm-queue.ts'
import type { Alarm, Clock } from '../../runtime/contracts/clock.ts'

/** Maximum clock reads, callbacks and alarms at one instant; more indicates a livelock. */
export const clockStepsMax = 1_000_000
/** The default initial wall time: 2026-01-01T00:00:00Z. */
export const wallStartMs = 1_767_225_600_000

export interface ManualClockOptions {
  /** The initial wall time, in milliseconds since 1970. */
  readonly wallMs?: number
  /** Default `clockStepsMax`. */
  readonly stepsMax?: number
}

/**
 * A Clock for tests, starting at 0.
 * `soon` uses the real microtask queue. `later` callbacks run one per microtask, after earlier `soon` callbacks, so
 * awaiting an ask needs no clock movement. Alarms run only in `advance`.
 * `advance` and `settle` yield to the real event loop once, at the start. They do not wait for real I/O or timers.
 * A livelock, such as two actors messaging each other forever, throws `clock-busy`, as does every `advance` or
 * `settle` from then on.
 */
export class ManualClock implements Clock {
  readonly #loop = new SystemClock()
  #wallMs: number
  readonly #stepsMax: number
  readonly #alarms = new AlarmQueue()
  #laters: (() => void)[] = []
  /** Index of the next callback. */
  #nextLater = 0
  #nowMs = 0
  #steps = 0
  #isMoving = false
  /** An `afterMicrotasks` callback may have started more work since the last drain. */
  #hasTicked = false
  #ticksPending = 0
  #busy: Fault | undefined = undefined
  /** Alarms and event loop turns executed. */
  turns = 0
  /** A hash of the turn times, for determinism checks. */
  digest = 0
  readonly #pump: () => void = () => this.#runLater()

  constructor(options: ManualClockOptions = {}) {
    this.#wallMs = options.wallMs ?? wallStartMs
    this.#stepsMax = options.stepsMax ?? clockStepsMax
  }

  /** Alarms not yet run or cancelled. Any left after shutdown have leaked. */
  get pendingAlarms(): number {
    return this.#alarms.count
  }

  /** The next alarm's time, or Infinity. */
  get nextAlarmMs(): number {
    return this.#alarms.nextMs
  }

  /** Moves only in `advance`. @throws {Fault} `clock-busy` */
  now(): number {
    this.#step()
    return this.#nowMs
  }

  wall(): number {
    return this.#wallMs + this.#nowMs
  }

  /** Moves the wall time alone, so no alarm runs. @internal */
  jumpWall(ms: number): void {
    this.#wallMs += ms
  }

  alarm(atMs: number, run: () => void): Alarm {
    invariant(!Number.isNaN(atMs), 'An alarm was set to a time that is not a number')
    return this.#alarms.add(atMs, run)
  }

  /** @throws {Fault} `clock-busy` */
  soon(run: () => void): void {
    this.#step()
    this.#loop.soon(() => this.#call(run))
  }

  /** @throws {Fault} `clock-busy` */
  later(run: () => void): void {
    this.#step()
    this.#laters.push(run)
    if (this.#laters.length === 1) this.#loop.soon(this.#pump)
  }

  afterMicrotasks(run: () => void): void {
    this.#ticksPending++
    // A tick queued from a microtask runs only when none are left.
    this.later(() =>
      process.nextTick(() => {
        this.#ticksPending--
        this.#hasTicked = true
        run()
      }),
    )
  }

  /**
   * Advances by `ms`, running alarms in time order, then insertion order. Drains pending work before and after each
   * alarm.
   * @throws {Fault} `clock-busy` the work does not end, or another `advance` or `settle` is under way
   */
  async advance(ms: number): Promise<void> {
    invariant(ms >= 0 && ms < Infinity, 'A clock must advance by a finite, non-negative time')
    await this.#move(this.#nowMs + ms)
  }

  /** Runs all pending work without advancing time. @throws {Fault} `clock-busy` */
  async settle(): Promise<void> {
    await this.#move(undefined)
  }

  async #move(targetMs: number | undefined): Promise<void> {
    if (this.#isMoving) throw busyFault(this.#nowMs, 'another advance or settle has not ended')
    this.#isMoving = true
    this.#steps = 0
    try {
      await new Promise<void>((resolve) => this.#loop.later(resolve))
      await this.#drain()
      if (targetMs !== undefined) await this.#reach(targetMs)
    } finally {
      this.#isMoving = false
    }
  }

  async #reach(targetMs: number): Promise<void> {
    for (let atMs = this.#alarms.nextMs; atMs <= targetMs; atMs = this.#alarms.nextMs) {
      const run = this.#alarms.shift()
      this.#moveTo(atMs)
      this.#step()
      this.#count()
      run?.()
      await this.#drain()
    }
    this.#moveTo(targetMs)
  }

  #moveTo(ms: number): void {
    if (ms <= this.#nowMs) return
    this.#nowMs = ms
    this.#steps = 0
  }

  /**
   * `nextTick` fires once the microtasks, including `later` callbacks, have drained. A loop turn costs three times
   * as much.
   */
  async #drain(): Promise<void> {
    do {
      this.#hasTicked = false
      await new Promise<void>((resolve) => process.nextTick(resolve))
      if (this.#busy !== undefined) throw this.#busy
    } while (this.#hasTicked || this.#ticksPending > 0)
  }

  #runLater(): void {
    const run = this.#laters[this.#nextLater++]
    if (run === undefined) return
    // Release the array once it is drained.
    if (this.#nextLater < this.#laters.length) this.#loop.soon(this.#pump)
    else {
      this.#laters = []
      this.#nextLater = 0
    }
    this.#count()
    this.#call(run)
  }

  /** `advance` and `settle` report `clock-busy`; rethrowing it here would crash the process. */
  #call(run: () => void): void {
    try {
      run()
    } catch (error) {
      if (error !== this.#busy) throw error
    }
  }

  #count(): void {
    this.turns++
    this.digest = Math.imul(this.digest ^ (this.#nowMs * 1_000), 16_777_619)
  }

  #step(): void {
    this.#steps++
    if (this.#steps <= this.#stepsMax) return
    this.#busy ??= busyFault(this.#nowMs, `work is still pending after the limit of ${this.#stepsMax} steps`)
    throw this.#busy
  }
}

function busyFault(nowMs: number, state: string): Fault {
  return new Fault('clock-busy', `Cannot continue at ${nowMs} ms of the manual clock: ${state}`, {
    hint: 'Look for an endless message loop, and await each advance and settle before the next.',
  })
}
