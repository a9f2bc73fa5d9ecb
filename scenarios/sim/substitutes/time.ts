// Dates, stopwatches and timers that follow the virtual clock of the calling node.
import { AsyncResource } from 'node:async_hooks'
import { callingClock } from './calling-code.ts'
import { replaceMember } from '../determinism-guard.ts'
import type { Alarm, Clock } from '../../../runtime/contracts/clock.ts'
import type { Callable, SubstituteTable } from '../determinism-guard.ts'

/** Node.js treats a longer delay as 1 ms. So does the simulation, because a 30-day `setTimeout` is a real bug. */
const longestDelayMs = 2 ** 31 - 1

interface WaitOptions {
  readonly signal?: AbortSignal | undefined
}

/** The timers that were converted to numbers. Their ids are negative, and so differ from those of real timers. */
const timersById = new Map<number, VirtualTimer>()
/** A library may keep a patched function from one run to the next, and after the last. */
let isPatched = false

/** Has the methods of Node.js's `Timeout`. */
export class VirtualTimer {
  readonly #clock: Clock
  readonly #run: () => void
  readonly #delayMs: number
  readonly #repeats: boolean
  /** Undefined once the timer is cleared. */
  #alarm: Alarm | undefined
  #id: number | undefined = undefined
  #hasRef = true

  constructor(clock: Clock, run: () => void, delayMs: number, repeats: boolean = false) {
    this.#clock = clock
    this.#run = AsyncResource.bind(run)
    this.#delayMs = delayMs
    this.#repeats = repeats
    this.#alarm = this.#arm()
  }

  refresh(): this {
    this.#alarm?.cancel()
    this.#alarm &&= this.#arm()
    return this
  }

  close(): this {
    this.#alarm?.cancel()
    this.#alarm = undefined
    return this
  }

  ref(): this {
    this.#hasRef = true
    return this
  }

  unref(): this {
    this.#hasRef = false
    return this
  }

  hasRef(): boolean {
    return this.#hasRef
  }

  [Symbol.dispose](): void {
    this.close()
  }

  [Symbol.toPrimitive](): number {
    this.#id ??= -1 - timersById.size
    timersById.set(this.#id, this)
    return this.#id
  }

  #arm(): Alarm {
    return this.#clock.alarm(this.#clock.now() + this.#delayMs, () => {
      if (this.#repeats) this.refresh()
      this.#run()
    })
  }
}

type ZonedDateTime = Record<'toPlainDateTime' | 'toPlainDate' | 'toPlainTime', () => object>
type Instant = { toZonedDateTimeISO(zone: string): ZonedDateTime }
/** Node.js 24 has none, and then nothing calls its substitutes. */
declare const Temporal: {
  Instant: { fromEpochMilliseconds(ms: number): Instant }
  Now: { timeZoneId(): string }
}

export function dateSubstitutes(clock: () => Clock): SubstituteTable {
  const wallMs = (): number => Math.floor(clock().wall())
  const nanoseconds = (): number => Math.round(clock().now() * 1e6)
  const instant = (): Instant => Temporal.Instant.fromEpochMilliseconds(wallMs())
  const zoned = (zone = Temporal.Now.timeZoneId()): ZonedDateTime => instant().toZonedDateTimeISO(zone)
  return {
    Date: () => new Date(wallMs()).toString(),
    'new Date': wallMs,
    'Date.now': wallMs,
    'Temporal.Now.instant': instant,
    'Temporal.Now.zonedDateTimeISO': zoned,
    'Temporal.Now.plainDateTimeISO': (zone?: string) => zoned(zone).toPlainDateTime(),
    'Temporal.Now.plainDateISO': (zone?: string) => zoned(zone).toPlainDate(),
    'Temporal.Now.plainTimeISO': (zone?: string) => zoned(zone).toPlainTime(),
    'performance.now': () => clock().now(),
    'process.uptime': () => clock().now() / 1_000,
    'process.hrtime.bigint': () => BigInt(nanoseconds()),
    'process.hrtime': ([seconds, rest]: [number, number] = [0, 0]) => {
      const elapsed = nanoseconds() - seconds * 1e9 - rest
      return [Math.floor(elapsed / 1e9), elapsed % 1e9]
    },
  }
}

export function timerSubstitutes(clock: () => Clock): SubstituteTable {
  const starter =
    (repeats: boolean) =>
    (run: Callable, ms: unknown, ...args: unknown[]): VirtualTimer => {
      const delayMs = Number(ms) >= 1 && Number(ms) <= longestDelayMs ? Number(ms) : 1
      return new VirtualTimer(clock(), () => run(...args), delayMs, repeats)
    }
  const [once, repeatedly] = [starter(false), starter(true)]

  function wait(ms: number, value?: unknown, { signal }: WaitOptions = {}): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const timer = once(() => {
        signal?.removeEventListener('abort', abort)
        resolve(value)
      }, ms)
      function abort(): void {
        timer.close()
        const error = new Error('The operation was aborted', { cause: signal?.reason })
        reject(Object.assign(error, { name: 'AbortError', code: 'ABORT_ERR' }))
      }
      if (signal?.aborted === true) abort()
      else signal?.addEventListener('abort', abort, { once: true })
    })
  }

  return {
    setTimeout: once,
    setInterval: repeatedly,
    'node:timers.setTimeout': once,
    'node:timers.setInterval': repeatedly,
    'node:timers/promises.setTimeout': wait,
    async *'node:timers/promises.setInterval'(ms: number, value?: unknown, options?: WaitOptions) {
      for (;;) yield await wait(ms, value, options)
    },
    'scheduler.wait': (ms: number, options?: WaitOptions) => wait(ms, undefined, options),
    'AbortSignal.timeout': (ms: number) => {
      const controller = new AbortController()
      once(
        () => controller.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError')),
        ms,
      )
      return controller.signal
    },
  }
}

/**
 * Patches the timer functions that the guard leaves alone. A real immediate is repeatable, but it would wait until the
 * simulator next yields to the event loop, which may be many virtual seconds later.
 */
export function patchUnguardedTimers(undo: DisposableStack): void {
  isPatched = true
  undo.defer(() => {
    isPatched = false
    timersById.clear()
  })
  for (const holder of [globalThis, process.getBuiltinModule('node:timers')]) {
    for (const member of ['clearTimeout', 'clearInterval', 'clearImmediate']) {
      const clearReal = Reflect.get(holder, member) as Callable
      const clear = (timer: unknown): void => {
        const virtual = timer instanceof VirtualTimer ? timer : timersById.get(timer as number)
        if (virtual === undefined) clearReal(timer)
        else virtual.close()
      }
      undo.defer(replaceMember(holder, member, clear))
    }
    const immediate = new Proxy(holder.setImmediate, {
      apply(real, _, [run, ...args]: [Callable, ...unknown[]]) {
        const clock = isPatched ? callingClock() : undefined
        return clock === undefined ? real(run, ...args) : new VirtualTimer(clock, () => run(...args), 0)
      },
    })
    undo.defer(replaceMember(holder, 'setImmediate', immediate))
  }
}

/** Without a date, `Intl.DateTimeFormat` reads the real clock in native code. */
export function patchDateFormats(undo: DisposableStack): void {
  const { prototype } = Intl.DateTimeFormat
  const original = Object.getOwnPropertyDescriptors(prototype)
  Object.defineProperty(prototype, 'format', {
    configurable: true,
    get(this: Intl.DateTimeFormat) {
      const format = original.format.get?.call(this) as Callable
      return (date: unknown) => format(dateOr(date))
    },
  })
  undo.defer(() => void Object.defineProperty(prototype, 'format', original.format))
  undo.defer(
    replaceMember(prototype, 'formatToParts', function (this: Intl.DateTimeFormat, date: unknown) {
      return (original.formatToParts.value as Callable).call(this, dateOr(date))
    }),
  )
  // Libraries compare a date's constructor with the global one, which is patched.
  undo.defer(replaceMember(Date.prototype, 'constructor', Date))
}

/** Tracing libraries add `performance.now()` to it to get the date. */
export function patchTimeOrigin(undo: DisposableStack): void {
  const { timeOrigin } = performance
  Object.defineProperty(performance, 'timeOrigin', {
    configurable: true,
    get() {
      const clock = callingClock()
      return clock === undefined ? timeOrigin : clock.wall() - clock.now()
    },
  })
  undo.defer(() => void Reflect.deleteProperty(performance, 'timeOrigin'))
}

function dateOr(date: unknown): unknown {
  return date === undefined && isPatched ? callingClock()?.wall() : date
}
