// A simulated thread's view of the shared clock. Callbacks pause while the thread is frozen and stop when it dies.
import type { Alarm, Clock } from '../../runtime/contracts/clock.ts'

type ThreadState = 'running' | 'frozen' | 'dead'

/**
 * Wraps a Clock, optionally at a different rate. Callbacks due while frozen run in order on thaw; their exceptions
 * go to `onThrown`. Promises that do not use this clock are not paused.
 */
export class ThreadClock implements Clock {
  readonly #clock: Clock
  readonly #onThrown: (thrown: unknown) => void
  #state: ThreadState = 'running'
  #held: (() => void)[] = []
  readonly #alarms = new Set<Alarm>()
  #frozenAtMs = 0
  #frozenMs = 0
  readonly #speed: number
  readonly #startMs: number
  /** The latest fired alarm time; keeps rounding errors from making `now` earlier. */
  #rangMs = -Infinity
  /** Wall clock offset; negative if behind. */
  wallAheadMs = 0

  /**
   * @param onThrown receives exceptions from callbacks
   * @param speed rate relative to the wrapped clock; if given, this clock starts at 0 like a new process
   */
  constructor(clock: Clock, onThrown: (thrown: unknown) => void, speed?: number) {
    this.#clock = clock
    this.#speed = speed ?? 1
    this.#startMs = speed === undefined ? 0 : -speed * clock.now()
    this.#onThrown = onThrown
  }

  get life(): ThreadState {
    return this.#state
  }

  /** Total time spent frozen. */
  get frozenMs(): number {
    return this.#state === 'frozen' ? this.#frozenMs + this.#clock.now() - this.#frozenAtMs : this.#frozenMs
  }

  now(): number {
    return Math.max(this.#rangMs, this.#startMs + this.#clock.now() * this.#speed)
  }

  /** Converts a duration on this clock to the wrapped clock. */
  outsideMs(ms: number): number {
    return ms / this.#speed
  }

  wall(): number {
    return this.#clock.wall() + this.wallAheadMs
  }

  alarm(atMs: number, run: () => void): Alarm {
    const set: Alarm = this.#clock.alarm(this.outsideMs(atMs - this.#startMs), () =>
      this.enter(() => {
        // It may have been cancelled while it was held.
        if (!this.#alarms.delete(set)) return
        this.#rangMs = Math.max(this.#rangMs, atMs)
        run()
      }),
    )
    if (this.#state === 'dead') set.cancel()
    else this.#alarms.add(set)
    return {
      cancel: () => {
        this.#alarms.delete(set)
        set.cancel()
      },
    }
  }

  soon(run: () => void): void {
    if (this.#state !== 'dead') this.#clock.soon(() => this.enter(run))
  }

  later(run: () => void): void {
    if (this.#state !== 'dead') this.#clock.later(() => this.enter(run))
  }

  freeze(): void {
    if (this.#state !== 'running') return
    this.#state = 'frozen'
    this.#frozenAtMs = this.#clock.now()
  }

  thaw(): void {
    if (this.#state !== 'frozen') return
    this.#frozenMs = this.frozenMs
    this.#state = 'running'
    const held = this.#held
    this.#held = []
    for (const run of held) this.later(run)
  }

  /** Permanently discards all callbacks. */
  silence(): void {
    this.#frozenMs = this.frozenMs
    this.#state = 'dead'
    this.#held = []
    for (const alarm of this.#alarms) alarm.cancel()
    this.#alarms.clear()
  }

  /** Runs a callback now, defers it while frozen, or drops it if dead. */
  enter(run: () => void): void {
    if (this.#state === 'frozen') this.#held.push(run)
    if (this.#state !== 'running') return
    try {
      run()
    } catch (thrown) {
      this.#onThrown(thrown)
    }
  }
}
