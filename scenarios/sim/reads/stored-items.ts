// Knows from the journals themselves which nodes have synced each item.
import type { Journal } from '../../../runtime/contracts/journal.ts'

/** Items are named so that they can be found in the bytes of a record. */
export const itemPattern: RegExp = /item\d+\./g

export class StoredItems {
  readonly #synced = new Map<string, Set<string>>()
  /** By node, the items whose appends have not ended. */
  readonly #unsynced = new Map<string, Set<string>>()

  /** Call for each process of a node. */
  follow(node: string, journal: Journal): Journal {
    const synced = this.#synced.get(node) ?? new Set<string>()
    // A crash may have kept them.
    for (const item of this.#unsynced.get(node) ?? []) synced.add(item)
    const unsynced = new Set<string>()
    this.#synced.set(node, synced)
    this.#unsynced.set(node, unsynced)
    const append = journal.append.bind(journal)
    journal.append = (record, done, written) => {
      const found = Buffer.from(record.body).toString('latin1').match(itemPattern) ?? []
      const items = found.filter((item) => !synced.has(item))
      for (const item of items) unsynced.add(item)
      const ended: typeof done = (fault) => {
        if (fault === undefined) for (const item of items) synced.add(item)
        done(fault)
      }
      append(record, ended, written)
    }
    return journal
  }

  isOn(node: string, item: string): boolean {
    return this.#synced.get(node)?.has(item) === true
  }
}
