// The node's clock as apps use it, so that tests and the simulator can run an app in virtual time.
import { addAbortListener } from 'node:events'
import { Fault } from '../../runtime/faults/fault.ts'
import { timeoutOf } from '../../runtime/protocol/ask-timeout.ts'
import { SystemClock } from './system/system-clock.ts'
import { declaredScope, withScope } from '../../runtime/cell/tenants/scope.ts'
import type { Alarm, Clock } from '../../runtime/contracts/clock.ts'

export class AppClock {
  readonly #clock: Clock

  /** @internal */
  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** True on a test node, where measurements of the real machine say nothing about the app. */
  get isSimulated(): boolean {
    return !(this.#clock instanceof SystemClock)
  }

  /** Monotonic milliseconds from an arbitrary origin, for durations. */
  now(): number {
    return this.#clock.now()
  }

  /** Unix time in milliseconds, like `Date.now()`. */
  wall(): number {
    return this.#clock.wall()
  }

  /** Calls `run` once, after the delay. The timer does not keep the process alive. */
  after(delayMs: number, given: () => void): Alarm {
    // A simulated clock would call it outside the caller's tenant.
    const scope = declaredScope()
    const run = scope === undefined ? given : (): void => withScope(scope, given)
    const clock = this.#clock
    const atMs = clock.now() + delayMs
    return clock instanceof SystemClock ? clock.backgroundAlarm(atMs, run) : clock.alarm(atMs, run)
  }

  /** Waits. Rejects with the reason of `signal` as soon as it aborts. */
  async sleep(delayMs: number, signal?: AbortSignal): Promise<void> {
    signal?.throwIfAborted()
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    using _ = this.#untilEither(delayMs, resolve, signal, reject)
    await promise
  }

  /**
   * Rejects as soon as the time is over or `signal` aborts, even if `work` ignores the signal that it is given.
   * @throws {Fault} `work-expired` `timeout-invalid`, or the reason of `signal`
   */
  async withTimeout<T>(
    timeoutMs: number,
    work: (signal: AbortSignal) => T | Promise<T>,
    signal?: AbortSignal,
  ): Promise<T> {
    signal?.throwIfAborted()
    const controller = new AbortController()
    const aborted = Promise.withResolvers<never>()
    const abort = (reason: unknown): void => {
      aborted.reject(reason)
      controller.abort(reason)
    }
    const expire = (): void =>
      abort(
        new Fault('work-expired', `Timed out after ${timeoutMs} ms`, {
          hint: 'Check whether it took effect before repeating it.',
          outcome: 'unknown',
        }),
      )
    using _ = this.#untilEither(timeoutOf({ timeoutMs }), expire, signal, abort)
    return await Promise.race([aborted.promise, work(controller.signal)])
  }

  #untilEither(
    delayMs: number,
    due: () => void,
    signal: AbortSignal | undefined,
    aborted: (reason: unknown) => void,
  ): Disposable {
    const cleanup = new DisposableStack()
    cleanup.adopt(this.#clock.alarm(this.now() + delayMs, due), (alarm) => alarm.cancel())
    if (signal !== undefined) cleanup.use(addAbortListener(signal, () => aborted(signal.reason)))
    return cleanup
  }
}
