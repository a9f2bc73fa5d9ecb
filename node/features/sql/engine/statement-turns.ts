// Decides which waiting statement runs next. Callers take turns, and no caller gets every slot.
import type { EngineError } from './protocol.ts'

interface Waiting {
  readonly start: () => void
}

export class StatementTurns {
  readonly #slots: { readonly all: number; readonly perCaller: number }
  /** The caller whose turn is next comes first. */
  readonly #waiting = new Map<string, Set<Waiting>>()
  /** The caller of each running statement. */
  readonly #running: string[] = []

  constructor(slots: { readonly all: number; readonly perCaller: number }) {
    this.#slots = slots
  }

  /** Runs `work` in the caller's turn. @throws {EngineError} the signal's reason, if it is aborted before that turn */
  async take<T>(caller: string, signal: AbortSignal, work: () => Promise<T>): Promise<T> {
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    const waiting = { start: resolve }
    const own = this.#waiting.get(caller) ?? new Set()
    this.#waiting.set(caller, own.add(waiting))
    signal.addEventListener('abort', () => {
      if (!own.delete(waiting)) return
      if (own.size === 0) this.#waiting.delete(caller)
      reject(signal.reason as EngineError)
    })
    this.#startNext()
    await promise
    try {
      return await work()
    } finally {
      this.#running.splice(this.#running.indexOf(caller), 1)
      this.#startNext()
    }
  }

  /** A caller with fewer running statements goes first. */
  #startNext(): void {
    for (let held = 0; held < this.#slots.perCaller; held++)
      for (const [caller, own] of this.#waiting) {
        if (this.#running.length >= this.#slots.all) return
        const [next] = own
        if (next === undefined || this.#running.filter((one) => one === caller).length > held) continue
        own.delete(next)
        this.#waiting.delete(caller)
        if (own.size > 0) this.#waiting.set(caller, own)
        this.#running.push(caller)
        next.start()
      }
  }
}
