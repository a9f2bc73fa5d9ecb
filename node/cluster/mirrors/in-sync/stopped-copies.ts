// Gives stopped roots their copies. They have no owner, so the node that `nextCopyOf` names fetches the records itself.
//
// Nobody writes to a stopped root, so one pass is a whole copy. The council counts it only if the set's version is still
// the one from before the pass. That version rises when the root stops, and the update is refused while it runs.
import { nextCopyOf, stoppedRootsOf } from '../../../../runtime/cluster/state/replicas/stopped-roots.ts'
import { describeThrown } from '../../../../runtime/faults/thrown.ts'
import { transfersAtOnceMax } from '../transfer-records.ts'
import type { RecordFetcher } from '../failover/record-fetcher.ts'
import type { ReplicationContext } from '../replication-context.ts'

/** A failed copy is repeated every few seconds, and reported at most this often. */
const warnEveryMs = 60_000
const retryMs = 2_000

export interface StoppedCopiesDeps extends ReplicationContext {
  readonly fetcher: RecordFetcher
}

export class StoppedCopies {
  readonly #deps: StoppedCopiesDeps
  #due: Set<string> | 'all' = 'all'
  #wasHeld = false
  #isRunning = false
  #nextRunMs = 0
  #nextWarningMs = 0

  constructor(deps: StoppedCopiesDeps) {
    this.#deps = deps
  }

  /** Marks a root, or all of them, for the next check. */
  review(key?: string): void {
    if (key === undefined) this.#due = 'all'
    else if (this.#due !== 'all' && this.#isWanted(key)) this.#due.add(key)
  }

  /** Call periodically. Never throws. */
  async check(): Promise<void> {
    const { clock, facts } = this.#deps
    const isHeld = facts().heldPlacement !== undefined
    if (this.#wasHeld && !isHeld) this.review()
    this.#wasHeld = isHeld
    if (this.#isRunning || clock.now() < this.#nextRunMs) return
    const keys = [...(this.#due === 'all' ? stoppedRootsOf(facts()) : this.#due)]
    this.#due = new Set()
    this.#isRunning = true
    const wanted = keys.filter((key) => this.#isWanted(key))
    for (let from = 0; from < wanted.length; from += transfersAtOnceMax)
      await this.#copy(wanted.slice(from, from + transfersAtOnceMax))
    this.#isRunning = false
  }

  /** A root's name may have become an entity's, whose shard has the records. */
  #isWanted(key: string): boolean {
    const { facts, member, ownership } = this.#deps
    return nextCopyOf(facts(), key)?.holder.number === member() && ownership.isPartOfStopped(key, key)
  }

  /** Nested roots share streams, so they take turns. */
  async #copy(keys: readonly string[]): Promise<void> {
    const isNested = (key: string): boolean => keys.some((other) => key.startsWith(`${other}/`))
    const { nested = [], apart = [] } = Object.groupBy(keys, (key) => (isNested(key) ? 'nested' : 'apart'))
    await Promise.all(apart.map((key) => this.#copyOne(key)))
    if (nested.length > 0) await this.#copy(nested)
  }

  async #copyOne(key: string): Promise<void> {
    const { clock, facts, fetcher, warn } = this.#deps
    if (!this.#isWanted(key)) return
    try {
      await fetcher.copyStopped(key, nextCopyOf(facts(), key)?.remove ?? [])
    } catch (error) {
      this.#nextRunMs = clock.now() + retryMs
      if (this.#isWanted(key) && clock.now() >= this.#nextWarningMs) {
        this.#nextWarningMs = clock.now() + warnEveryMs
        warn(`Retrying the copy of the stopped actor "${key}": ${describeThrown(error).message}`)
      }
    }
    this.review(key)
  }
}
