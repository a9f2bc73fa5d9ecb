// Stands between a simulated app and the test's functions for its outside services.
import { outOfContext } from '../../../runtime/context.ts'
import { callingClock, describeCaller } from '../substitutes/calling-code.ts'
import { brief, note } from './timeline.ts'
import type { Random } from '../../../runtime/contracts/random.ts'
import type { Arena } from '../workloads/story.ts'

const delayMsMax = { usual: 100, slow: 4_000 }

export class OutsideServices {
  readonly #arena: Arena
  readonly #random: Random
  readonly #origins = new Map<string, (request: Request) => Promise<Response>>()

  constructor(arena: Arena) {
    this.#arena = arena
    this.#random = arena.random.fork('services')
  }

  serve(origin: string, respond: (request: Request) => Response | Promise<Response>): void {
    this.#origins.set(new URL(origin).origin, this.wrap(respond))
  }

  wrap<P extends unknown[], R>(run: (...args: P) => R): (...args: P) => Promise<Awaited<R>> {
    const arena = this.#arena
    return async (...args): Promise<Awaited<R>> => {
      // A node that dies meanwhile gets no reply.
      const clock = callingClock() ?? arena.cluster.clock
      const caller = describeCaller()
      await arena.sleep(this.#delayMs())
      const isDown = arena.troubles.includes('service-down')
      const isLost = arena.troubles.includes('service-lossy') && this.#random.next() < 0.5
      const reply = isDown ? undefined : outOfContext(() => Promise.try(run, ...args))
      const shown = (await reply?.then(brief, brief)) ?? 'unreachable'
      note(
        arena,
        `${caller === undefined ? '' : `${caller}: `}service ${args.map(brief).join(', ')} → ${shown}${isLost && !isDown ? ', reply lost' : ''}`,
      )
      await new Promise<void>((resolve) => void clock.alarm(clock.now() + this.#delayMs(), resolve))
      if (reply !== undefined && !isLost) return await reply
      const code = isDown ? 'ECONNREFUSED' : 'ECONNRESET'
      throw new TypeError('fetch failed', { cause: Object.assign(new Error(code), { code }) })
    }
  }

  fetch(input: string | URL | Request, init: RequestInit | undefined): Promise<Response> {
    return new Promise((resolve, reject) => {
      const request = new Request(input, init)
      const { signal, url } = request
      const call = this.#origins.get(new URL(url).origin)
      if (call === undefined) {
        this.#arena.flaw(`the app fetched ${url}, which is not repeatable: answer it with service() in setup`)
        throw new TypeError('fetch failed')
      }
      signal.throwIfAborted()
      // An aborted request still arrives.
      signal.addEventListener('abort', () => reject(signal.reason as Error))
      call(request).then(resolve, reject)
    })
  }

  #delayMs(): number {
    return (
      1 + this.#random.integer(delayMsMax[this.#arena.troubles.includes('service-slow') ? 'slow' : 'usual'])
    )
  }
}
