// Remembers the actors that supervision has ended for good, for `doctor`, `why` and the metrics.
import { BoundedMap } from '../../base/bounded-map.ts'
import type { FaultRecord } from '../../faults/fault.ts'

/** Actors that a thread lists. Older ones are only counted. */
const listedMax = 20

export interface GivenUpActor {
  readonly path: string
  readonly message: string
}

export class GivenUpActors {
  /** Since the thread started. */
  total = 0
  /** By path, oldest first. */
  readonly #actors = new BoundedMap<string, GivenUpActor>(listedMax)

  record(path: string, { message }: Pick<FaultRecord, 'message'>): void {
    this.total++
    this.#actors.set(path, { path, message: message.slice(0, 500) })
  }

  /** Call when a new actor takes the path. */
  forget(path: string): void {
    if (this.#actors.size > 0) this.#actors.delete(path)
  }

  list(): GivenUpActor[] {
    return [...this.#actors.values()]
  }
}
