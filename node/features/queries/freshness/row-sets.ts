// The memory of a `RowCache`: named sets of rows, which are dropped whole, the oldest first.
import { listedMatchesMost } from '../query-sql.ts'

/** Estimated, for one entity type. */
const bytesMost = 16_777_216
const overheadBytes = { set: 400, row: 400 }
const tooLargeNamesMost = 5_000

export interface RowSet {
  /** The encoded fields by path. */
  readonly rows: Map<string, Uint8Array>
  /** See `ChangeFollower.afterRead`. */
  readonly precedesReportedWrites: () => boolean
}

export class RowSets {
  readonly #sets = new Map<string, RowSet>()
  /** The names of the sets that any entity may join. */
  readonly #ofValues = new Set<string>()
  /** The names of the sets that have an entity's row, by its path. */
  readonly #holders = new Map<string, readonly string[]>()
  readonly #tooLarge = new Set<string>()
  #bytes = 0

  get(name: string): RowSet | undefined {
    return this.#sets.get(name)
  }

  isTooLarge(name: string): boolean {
    return this.#tooLarge.has(name)
  }

  /** Saves reading these sets again in vain. */
  markTooLarge(names: readonly string[]): void {
    if (this.#tooLarge.size > tooLargeNamesMost) this.#tooLarge.clear()
    for (const name of names) this.#tooLarge.add(name)
  }

  /** Starts an empty set, in place of any with that name. */
  open(name: string, kind: 'key' | 'value', precedesReportedWrites: () => boolean): void {
    this.#drop(name)
    this.#sets.set(name, { rows: new Map(), precedesReportedWrites })
    if (kind === 'value') this.#ofValues.add(name)
    this.#grow(overheadBytes.set + name.length)
  }

  /** Does nothing if the set is not kept. The set must not have the entity yet. */
  addRow(name: string, path: string, data: Uint8Array): void {
    const rows = this.#sets.get(name)?.rows
    if (rows === undefined) return
    if (rows.size === listedMatchesMost) return this.#drop(name)
    rows.set(path, data)
    this.#holders.set(path, [...(this.#holders.get(path) ?? []), name])
    this.#grow(overheadBytes.row + data.byteLength)
  }

  removeRow(path: string): void {
    for (const name of this.#holders.get(path) ?? []) this.#removeFrom(name, path)
  }

  /** For an entity whose fields are not known. */
  dropPossibleHolders(path: string): void {
    for (const name of [path, ...this.#ofValues]) this.#drop(name)
  }

  #grow(bytes: number): void {
    this.#bytes += bytes
    if (this.#bytes <= bytesMost) return
    // Finding a map's first key passes over its deleted ones, so many sets go at once.
    for (const oldest of this.#sets.keys()) {
      if (this.#bytes <= 0.9 * bytesMost) break
      this.#drop(oldest)
    }
  }

  #drop(name: string): void {
    for (const path of this.#sets.get(name)?.rows.keys() ?? []) this.#removeFrom(name, path)
    if (this.#sets.delete(name)) this.#bytes -= overheadBytes.set + name.length
    this.#ofValues.delete(name)
  }

  #removeFrom(name: string, path: string): void {
    const rows = this.#sets.get(name)?.rows
    this.#bytes -= overheadBytes.row + (rows?.get(path)?.byteLength ?? 0)
    rows?.delete(path)
    const others = this.#holders.get(path)?.filter((other) => other !== name) ?? []
    if (others.length === 0) this.#holders.delete(path)
    else this.#holders.set(path, others)
  }
}
