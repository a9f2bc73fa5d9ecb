// A forward cursor over the journal's actor ids, with adaptive prefetching.
import type { Journal } from '../../../runtime/contracts/journal.ts'

/** The page size grows while lookups are dense. */
const namesAtOnceMin = 8
const namesAtOnceMax = 1_000

export class IdCursor {
  readonly #journal: Pick<Journal, 'heads'>
  #names: readonly string[] = []
  #at = 0
  #uses = 0
  #isEnd = false

  constructor(journal: Pick<Journal, 'heads'>) {
    this.#journal = journal
  }

  /** The first id after `name`, if any. Calls must be in ascending order. */
  async after(name: string): Promise<string | undefined> {
    this.#uses++
    while (this.#at < this.#names.length && (this.#names[this.#at] ?? '') <= name) this.#at++
    if (this.#at === this.#names.length && !this.#isEnd) await this.#fetchPage(name)
    return this.#names[this.#at]
  }

  async #fetchPage(name: string): Promise<void> {
    const isDense = this.#uses * namesAtOnceMin > this.#names.length
    const most = isDense ? Math.min(namesAtOnceMax, this.#names.length * 4) : 0
    const heads = await this.#journal.heads(name, Math.max(namesAtOnceMin, most))
    this.#names = heads.map(({ id }) => id)
    this.#at = this.#uses = 0
    this.#isEnd = heads.length === 0
  }
}
