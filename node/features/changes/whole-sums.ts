// Repeats a query's sum until it has seen every transaction whole.
//
// The index does not say which entities are prepared. The journal does, because a prepared entity has a timer that is
// due within the longest time of a transaction. While a type's transactions stand still, one comparison is enough.
import { transactionMsMax } from '../../../runtime/protocol/transaction-messages.ts'
import { isUnchanged, readWhole } from './whole-transactions.ts'
import type { EntityWalk } from './entity-walk.ts'
import type { WholeDeps } from './whole-transactions.ts'
import type { EntityPage } from './change-calls.ts'

/** The timer was set by another node's clock. */
const clockDifferenceMsMost = 30_000

export class WholeSums {
  readonly #deps: WholeDeps
  readonly #walk: EntityWalk
  /** The counts at which each type was last found whole. */
  readonly #counts = new Map<string, string>()

  constructor(deps: WholeDeps, walk: EntityWalk) {
    this.#deps = deps
    this.#walk = walk
  }

  /** @throws {Fault} `query-timeout`, and those of `query` */
  async run<R>(type: string, query: () => Promise<R>, timeoutMs: number): Promise<R> {
    const known = this.#counts.get(type)
    // It also reports a mistake in the query, and waits for the index.
    let result = await query()
    if (known !== undefined && (await isUnchanged(this.#deps, [type], known))) return result
    const read = async (): Promise<ReadonlyMap<string, string>> => {
      const prepared = await this.#prepared(type)
      result = await query()
      return prepared
    }
    this.#counts.set(type, await readWhole(this.#deps, [type], read, timeoutMs))
    return result
  }

  async #prepared(type: string): Promise<Map<string, string>> {
    const dueByMs = this.#deps.host.clock.wall() + transactionMsMax + clockDifferenceMsMost
    const found = new Map<string, string>()
    for (let after: string | undefined | null; after !== null;) {
      const page: EntityPage = await this.#walk.page({ type, dueByMs, after, withPrepared: true })
      for (const { path, prepared } of page.entities) if (prepared !== undefined) found.set(path, prepared)
      after = page.next
    }
    return found
  }
}
