// Tracks unacknowledged appends, so that each actor's complete in order and readers can wait for their outcome.
import type { Fault } from '../../runtime/faults/fault.ts'

type Done = (fault: Fault | undefined) => void

interface Pending {
  readonly listeners: Done[]
  hasEnded: boolean
  fault: Fault | undefined
}

export class PendingAppends {
  /** By actor, in call order. */
  readonly #queues = new Map<string, Pending[]>()

  /**
   * Returns the callback to use instead of `done`. An append can fail locally while an earlier one waits for a mirror.
   * That failure is held back, because the actor would also report it for the earlier record, which is stored.
   */
  add(id: string, done: Done): Done {
    const pending: Pending = { listeners: [done], hasEnded: false, fault: undefined }
    const queue = this.#queues.get(id) ?? []
    if (queue.push(pending) === 1) this.#queues.set(id, queue)
    return (fault) => {
      pending.hasEnded = true
      pending.fault = fault
      if (pending === queue[0]) this.#complete(id, queue)
    }
  }

  /** See `Journal.settled`. */
  async settled(ids: readonly string[]): Promise<boolean> {
    const outcomes = ids
      .flatMap((id) => this.#queues.get(id) ?? [])
      .map(({ listeners }) => new Promise((resolve) => void listeners.push(resolve)))
    return (await Promise.all(outcomes)).every((fault) => fault === undefined)
  }

  #complete(id: string, queue: Pending[]): void {
    for (let first = queue[0]; first?.hasEnded === true; first = queue[0]) {
      queue.shift()
      if (queue.length === 0) this.#queues.delete(id)
      for (const listener of first.listeners) listener(first.fault)
    }
  }
}
