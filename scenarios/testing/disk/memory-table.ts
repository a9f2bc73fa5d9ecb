// An in-memory Table whose simulated crashes lose its most recent batches, each atomically.
import { invariant } from '../../../runtime/base/invariant.ts'
import { partitionPoint } from '../../../runtime/base/binary-search.ts'
import type { Table, TableChange, TableEntry, TableRange } from '../../../node/journal/index/table.ts'

/** Batches that a crash can lose; older ones are durable. */
const unsafeBatchesMax = 64
/** Entries of a range that are read at once. */
const chunkEntriesMax = 100

/** One backing store per folder, which survives closing its table. */
export class MemoryTables {
  readonly #stores = new Map<string, Store>()

  /** Opens a table exclusively. */
  open(folder: string): Promise<Table> {
    const store = this.#stores.get(folder) ?? new Store()
    this.#stores.set(folder, store)
    invariant(!store.isOpen, `The table "${folder}" was opened twice`)
    store.isOpen = true
    return Promise.resolve(new MemoryTable(store))
  }

  /** Crashes all tables. `lose` chooses how many unsynced batches each one loses. */
  crash(lose: (unsafe: number) => number = () => 0): void {
    for (const store of this.#stores.values()) {
      store.isOpen = false
      store.generation++
      store.crash(lose(store.unsafe))
    }
  }

  remove(folder: string): void {
    this.#stores.delete(folder)
  }
}

/** Keys are latin1 strings, which sort like their bytes. */
class Store {
  isOpen = false
  /** Rises with each crash. */
  generation = 0
  readonly #values = new Map<string, Uint8Array>()
  #keys: readonly string[] | undefined = []
  /** Undo log of the most recent batches. */
  readonly #undo: (readonly (readonly [string, Uint8Array | undefined])[])[] = []

  get unsafe(): number {
    return this.#undo.length
  }

  get(key: Uint8Array): Uint8Array | undefined {
    return this.#values.get(text(key))
  }

  write(changes: readonly TableChange[]): void {
    const undo = changes.map(([key, value]) => {
      const old = this.#values.get(text(key))
      this.#set(text(key), value?.slice())
      return [text(key), old] as const
    })
    this.#undo.push(undo.toReversed())
    if (this.#undo.length > unsafeBatchesMax) this.#undo.shift()
  }

  crash(lost: number): void {
    for (let count = 0; count < lost; count++) {
      for (const [key, value] of this.#undo.pop() ?? []) this.#set(key, value)
    }
    this.#undo.length = 0
  }

  entries(range: TableRange): TableEntry[] {
    return this.keys(range).map((key) => {
      const bytes = Buffer.from(key, 'latin1')
      return [bytes, this.#values.get(key) ?? bytes]
    })
  }

  keys({ gt, gte, lt, lte, reverse = false, limit = Infinity }: TableRange): readonly string[] {
    this.#keys ??= [...this.#values.keys()].toSorted()
    const first =
      gt !== undefined ? this.#place(text(gt), true) : gte !== undefined ? this.#place(text(gte), false) : 0
    const end =
      lt !== undefined
        ? this.#place(text(lt), false)
        : lte !== undefined
          ? this.#place(text(lte), true)
          : Infinity
    const count = Math.max(0, Math.min(end, this.#keys.length) - first)
    if (reverse) return this.#keys.slice(first + Math.max(0, count - limit), first + count).toReversed()
    return this.#keys.slice(first, first + Math.min(count, limit))
  }

  /** Counts the keys before `key`, optionally including it. */
  #place(key: string, isIncluded: boolean): number {
    return partitionPoint(this.#keys ?? [], (one) => one < key || (isIncluded && one === key))
  }

  #set(key: string, value: Uint8Array | undefined): void {
    if (value === undefined ? this.#values.delete(key) : !this.#values.has(key)) this.#keys = undefined
    if (value !== undefined) this.#values.set(key, value)
  }
}

class MemoryTable implements Table {
  readonly #store: Store
  readonly #generation: number
  #isClosed = false

  constructor(store: Store) {
    this.#store = store
    this.#generation = store.generation
  }

  async get(key: Uint8Array): Promise<Uint8Array | undefined> {
    const store = this.#open() ?? (await never())
    return store.get(key)
  }

  async getMany(keys: readonly Uint8Array[]): Promise<readonly (Uint8Array | undefined)[]> {
    const store = this.#open() ?? (await never())
    return keys.map((key) => store.get(key))
  }

  async *range(range: TableRange): AsyncGenerator<readonly TableEntry[]> {
    const store = this.#open() ?? (await never())
    const entries = store.entries(range)
    for (let from = 0; from < entries.length; from += chunkEntriesMax) {
      yield entries.slice(from, from + chunkEntriesMax)
    }
  }

  async write(changes: readonly TableChange[]): Promise<void> {
    const store = this.#open() ?? (await never())
    if (changes.length > 0) store.write(changes)
  }

  async clear(range: TableRange): Promise<void> {
    const store = this.#open() ?? (await never())
    await this.write(store.keys(range).map((key) => [Buffer.from(key, 'latin1'), undefined]))
  }

  async close(): Promise<void> {
    const store = this.#open() ?? (await never())
    store.isOpen = false
    this.#isClosed = true
  }

  /** Undefined after a crash: operations on a stale handle never complete. */
  #open(): Store | undefined {
    invariant(!this.#isClosed, 'A table was used after it was closed')
    return this.#store.generation === this.#generation ? this.#store : undefined
  }
}

function never(): Promise<never> {
  return new Promise(() => {})
}

function text(key: Uint8Array): string {
  return Buffer.from(key.buffer, key.byteOffset, key.byteLength).toString('latin1')
}
