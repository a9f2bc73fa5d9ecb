// Stores the values that a generator tool yields, so that pages can show its progress. The tool never waits for a
// write: a value that arrives during a write or the pause after it replaces the value that is waiting.
import { setTimeout as sleep } from 'node:timers/promises'
import { textOf } from './tool-output.ts'
import type { AgentRun } from './types.ts'

/** Characters in an intermediate value of a generator tool. Pages do not get a longer one. */
const preliminaryLengthMax = 100_000
const pauseMs = 50
/** Large values get a longer pause, which keeps one call to about 50 kB of journal per second. */
const charactersPerMs = 50

type Preliminary = NonNullable<AgentRun['preliminary']>

export class PreliminaryWriter implements Disposable {
  readonly #store: (value: Preliminary) => Promise<void>
  #phase: 'idle' | 'writing' | 'closed' = 'idle'
  #waiting: Preliminary | undefined

  constructor(store: (value: Preliminary) => Promise<void>) {
    this.#store = store
  }

  add(value: unknown): void {
    if (this.#phase === 'closed') return
    const result = textOf(value).toWellFormed()
    if (result.length > preliminaryLengthMax) return
    this.#waiting = { result, outcome: typeof value === 'string' ? 'text' : 'json' }
    if (this.#phase === 'writing') return
    this.#phase = 'writing'
    void this.#write()
  }

  [Symbol.dispose](): void {
    this.#phase = 'closed'
    this.#waiting = undefined
  }

  async #write(): Promise<void> {
    while (this.#waiting) {
      const value = this.#waiting
      this.#waiting = undefined
      // A failed write must not fail the tool. The next value or the result replaces the value anyway.
      await Promise.allSettled([
        this.#store(value),
        sleep(Math.max(pauseMs, value.result.length / charactersPerMs)),
      ])
    }
    if (this.#phase === 'writing') this.#phase = 'idle'
  }
}
