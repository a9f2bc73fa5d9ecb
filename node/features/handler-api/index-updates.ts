// Sends the index updates of a worker's actors to the main thread in batches.
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { Indexer, IndexUpdate } from '../../../runtime/contracts/query.ts'
import type { NodeRequest } from '../../../runtime/contracts/node-services.ts'

type Updates = Extract<NodeRequest, { type: 'index' }>['updates']

const updatesAtOnce = 1_000

export class IndexUpdates implements Indexer {
  readonly #clock: Clock
  readonly #send: (request: NodeRequest) => Promise<unknown>
  readonly #updates: Updates[number][] = []
  #intercepted: IndexUpdate[] | undefined = undefined

  constructor(clock: Clock, send: (request: NodeRequest) => Promise<unknown>) {
    this.#clock = clock
    this.#send = send
  }

  /** Returns the update that `apply` makes for one record, instead of sending it. */
  intercept(apply: () => void): IndexUpdate | undefined {
    const updates: IndexUpdate[] = (this.#intercepted = [])
    try {
      apply()
    } finally {
      this.#intercepted = undefined
    }
    return updates.at(-1)
  }

  update(update: IndexUpdate, version: number): void {
    if (this.#intercepted !== undefined) return void this.#intercepted.push(update)
    const count = this.#updates.push([update, version])
    // An update that arrived after its reply would make the caller's next query replay the entity.
    if (count === 1) this.#clock.soon(() => void this.#flush())
    else if (count === updatesAtOnce) void this.#flush()
  }

  /** It is sent at once, so it arrives before the transaction's first record. It fails only if the thread is ending. */
  locks(definition: string): void {
    this.#send({ type: 'locks', definition }).catch(() => undefined)
  }

  async #flush(): Promise<void> {
    const updates = this.#updates.splice(0)
    try {
      if (updates.length > 0) await this.#send({ type: 'index', updates })
    } catch {
      // The main thread replays what it does not receive.
    }
  }
}
