// Stands between a simulated app and the test's functions for its outside services.
import { contextOwner, outOfContext } from '../../../runtime/cell/context.ts'
import { callingClock, describeCaller } from '../substitutes/calling-code.ts'
import { awaitedDelayMs } from '../../testing/app/app-test.ts'
import { connectionFailure, ServiceTable } from '../../testing/app/service-table.ts'
import { processClock } from '../../testing/process-context.ts'
import { brief, hint, note } from './timeline.ts'
import type { Declarations } from './declarations.ts'
import type { MessageRecorder } from './report/message-recorder.ts'
import type { Alarm, Clock } from '../../../runtime/contracts/clock.ts'
import type { Random } from '../../../runtime/contracts/random.ts'
import type { Arena } from '../workloads/story.ts'

const delayMsMax = { usual: 100, slow: 4_000 }

export class OutsideServices {
  readonly #arena: Arena
  readonly #random: Random
  readonly #services: ServiceTable
  /** The clock of the services' code, which records their timers in `#timers`. */
  readonly #clock: Clock
  readonly #timers = new Set<Alarm>()
  /** Calls that have not returned, with the clock of the process that made each. */
  readonly #calls = new Set<{ readonly clock: Clock & { readonly life?: string } }>()
  /** By run, step and URL: the idempotency keys that were sent, and the attempt that sent the last one. */
  readonly #sentKeys = new Map<string, { readonly keys: Set<string>; readonly round: number }>()

  readonly #declarations: Declarations
  readonly #messages: MessageRecorder | undefined

  constructor(arena: Arena, declarations: Declarations, messages: MessageRecorder | undefined) {
    this.#declarations = declarations
    this.#messages = messages
    this.#arena = arena
    this.#services = new ServiceTable((problem) => arena.flaw(problem))
    this.#random = arena.random.fork('services')
    const { clock } = arena.cluster
    this.#clock = {
      now: () => clock.now(),
      wall: () => clock.wall(),
      soon: (run) => clock.soon(run),
      later: (run) => clock.later(run),
      alarm: (atMs, run) => this.#recordedAlarm(atMs, run),
    }
  }

  get hasTimers(): boolean {
    return this.#timers.size > 0
  }

  get isBusy(): boolean {
    return this.hasTimers || this.#calls.values().some(({ clock }) => clock.life !== 'dead')
  }

  /** The test's `sleep`. Inside a service it counts as work of that service. */
  sleep(ms: number): Promise<void> {
    if (typeof ms !== 'number' || Number.isNaN(ms))
      throw new TypeError(`Cannot sleep for ${brief(ms) || 'undefined'}: expected a number of milliseconds`)
    const clock = this.#clock
    if (callingClock() !== clock) return this.#arena.sleep(ms)
    return new Promise((resolve) => void clock.alarm(clock.now() + ms, resolve))
  }

  serve(origin: string, respond: (request: Request) => Response | Promise<Response>): void {
    this.#services.set(origin, respond)
    this.#declarations.changed()
  }

  wrap<P extends unknown[], R>(run: (...args: P) => R): (...args: P) => Promise<Awaited<R>> {
    const arena = this.#arena
    const exchange = async (args: P, record: { ran?: (() => void) | undefined }): Promise<Awaited<R>> => {
      // A node that dies meanwhile gets no reply.
      const clock = callingClock() ?? arena.cluster.clock
      const caller = describeCaller()
      const call = { clock }
      this.#calls.add(call)
      await arena.sleep(this.#delayMs())
      const isDown = arena.troubles.includes('service-down')
      const isLost = arena.troubles.includes('service-lossy') && this.#random.next() < 0.5
      if (!isDown) record.ran?.()
      const reply = isDown
        ? undefined
        : outOfContext(() => processClock.run(this.#clock, () => Promise.try(run, ...args)))
      const shown = (await reply?.then(brief, brief)) ?? 'unreachable'
      note(
        arena,
        `${caller === undefined ? '' : `${caller}: `}service ${args.map(brief).join(', ')} → ${shown}${isLost && !isDown ? ', reply lost' : ''}`,
      )
      await new Promise<void>((resolve) => void clock.alarm(clock.now() + this.#delayMs(), resolve))
      this.#calls.delete(call)
      if (reply !== undefined && !isLost) return await reply
      throw connectionFailure(isDown ? 'ECONNREFUSED' : 'ECONNRESET')
    }
    return (...args) => {
      const record: Parameters<typeof exchange>[1] = {}
      const reply = exchange(args, record)
      record.ran = this.#messages?.called(args, reply)
      return reply
    }
  }

  fetch(input: string | URL | Request, init: RequestInit | undefined): Promise<Response> {
    return new Promise((resolve, reject) => {
      const request = new Request(input, init)
      const { signal, url } = request
      const respond = this.#services.find(url)
      if (respond === undefined && !this.#declarations.areComplete) {
        signal.addEventListener('abort', () => reject(signal.reason as Error))
        const declared = this.#declarations.until(() => this.#services.find(url) !== undefined)
        return void declared.then(() => this.fetch(request, undefined)).then(resolve, reject)
      }
      if (respond === undefined) {
        this.#arena.flaw(`the app fetched ${url}, which is not repeatable: answer it with service() in setup`)
        throw new TypeError('fetch failed')
      }
      signal.throwIfAborted()
      this.#compareKey(request)
      // An aborted request still arrives.
      signal.addEventListener('abort', () => reject(signal.reason as Error))
      this.wrap(respond)(request).then(resolve, reject)
    })
  }

  /** An SDK that is given no key makes a new one for each call, which does not cover the retry of a step. */
  #compareKey({ headers, url }: Request): void {
    const { path, step, round = 1 } = contextOwner() ?? {}
    const key = headers.get('idempotency-key')
    if (key === null || step === undefined) return
    const call = `${path} step "${step}" called ${url}`
    const sent = this.#sentKeys.get(call) ?? { keys: new Set<string>(), round }
    if (round > sent.round && !sent.keys.has(key))
      hint(this.#arena, `${call} again with another key. Pass the step's idempotencyKey.`)
    this.#sentKeys.set(call, { keys: sent.keys.add(key), round })
  }

  #recordedAlarm(atMs: number, run: () => void): Alarm {
    const { clock } = this.#arena.cluster
    const alarm = clock.alarm(atMs, () => {
      this.#timers.delete(alarm)
      run()
    })
    if (atMs - clock.now() <= awaitedDelayMs) this.#timers.add(alarm)
    return {
      cancel: () => {
        this.#timers.delete(alarm)
        alarm.cancel()
      },
    }
  }

  #delayMs(): number {
    return (
      1 + this.#random.integer(delayMsMax[this.#arena.troubles.includes('service-slow') ? 'slow' : 'usual'])
    )
  }
}
