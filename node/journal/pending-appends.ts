// Tracks unacknowledged appends, so that readers can wait for their outcome.
import type { Fault } from '../../runtime/fault.ts'

type Done = (fault: Fault | undefined) => void

export class PendingAppends {
  /** Listeners on each actor's latest append. An actor's appends complete in order. */
  readonly #latest = new Map<string, Done[]>()

  /** Returns the callback to use instead of `done`. */
  add(id: string, done: Done): Done {
    const listeners = [done]
    this.#latest.set(id, listeners)
    return (fault) => {
      if (this.#latest.get(id) === listeners) this.#latest.delete(id)
      for (const listener of listeners) listener(fault)
    }
  }

  /** See `Journal.settled`. */
  async settled(ids: readonly string[]): Promise<boolean> {
    const outcomes = ids.flatMap((id) => {
      const listeners = this.#latest.get(id)
      return listeners === undefined ? [] : [new Promise((resolve) => void listeners.push(resolve))]
    })
    return (await Promise.all(outcomes)).every((fault) => fault === undefined)
  }
}
