// On a shared store, finds the writes to watched types that no peer has reported, such as the last ones of a crashed node.
import type { Journal } from '../../../runtime/contracts/journal.ts'

/** Further behind than this, it reports that anything may have changed. */
const lagRecords = 50_000

export class StoreChanges {
  /** The tip moves promptly only while it has a listener. */
  readonly close: () => void
  readonly #journal: Journal
  #position: number
  #isReading = false

  constructor(journal: Journal) {
    this.#journal = journal
    this.#position = journal.tip
    this.close = journal.onTip(() => {})
  }

  /** @returns the changed paths since the last call, or null if any may have changed */
  async read(types: readonly string[]): Promise<readonly string[] | null> {
    const [from, to] = [this.#position, this.#journal.tip]
    if (this.#isReading || from >= to) return []
    this.#position = to
    if (to - from > lagRecords) return null
    this.#isReading = true
    // The watchers then read their entities again, and report a fault that lasts.
    const paths = await this.#journal.changedIds?.(from, to, types).catch(() => null)
    this.#isReading = false
    return paths ?? null
  }
}
