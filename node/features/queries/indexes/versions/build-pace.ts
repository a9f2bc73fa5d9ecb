// Gives a node's queries priority over its index builds, with which they share the main thread and SQLite's thread.
// While there are queries, a build works in short steps, and lets the running queries finish before each.
import { within } from '../../../../../runtime/time/timeout.ts'
import type { Clock } from '../../../../../runtime/contracts/clock.ts'

/** Long steps are cheaper, so builds return to them after this time without a query. */
const quietMs = 500
/** Lets a build advance although some query is always running. */
const waitMsMost = 10

export class BuildPace {
  readonly #clock: Clock
  #runningQueries = 0
  #lastQueryMs: number | undefined = undefined
  readonly #waitingSteps = new Set<() => void>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get hasQueries(): boolean {
    return this.#lastQueryMs !== undefined && this.#clock.now() - this.#lastQueryMs < quietMs
  }

  /** @param query must not wait for a build */
  async prefer<T>(query: () => Promise<T>): Promise<T> {
    this.#lastQueryMs = this.#clock.now()
    this.#runningQueries++
    try {
      return await query()
    } finally {
      if (--this.#runningQueries === 0) for (const start of this.#waitingSteps) start()
    }
  }

  /** Call before each step of a build. */
  async turn(): Promise<void> {
    if (this.#runningQueries === 0) return
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#waitingSteps.add(resolve)
    await within(this.#clock, { ms: waitMsMost }, promise)
    this.#waitingSteps.delete(resolve)
  }
}
