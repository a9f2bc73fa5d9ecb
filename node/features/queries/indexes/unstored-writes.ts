// On a shared store: the writes that checks have reported, and that the index's table may not have yet.
//
// Once a full catch-up has found the table complete, it lacks nothing but these. A query then only has to store them.
import type { EntityWrite, WriteListener } from './entity-write.ts'

/** Beyond this, a full catch-up is cheaper. */
const writesMost = 500

/** An uninterrupted series of reported writes. */
interface Series {
  readonly writes: Map<string, EntityWrite>
  /** The table that was found complete after the series began. */
  table: object | undefined
}

export class UnstoredWrites implements WriteListener {
  #series: Series | undefined = undefined

  written(write: EntityWrite): void {
    const writes = this.#series?.writes
    if (writes === undefined || write.seq <= (writes.get(write.path)?.seq ?? 0)) return
    if (writes.set(write.path, write).size > writesMost) this.reset()
  }

  reset(): void {
    this.#series = undefined
  }

  /** Call before a full catch-up. @returns a function to call if that finds the table complete */
  beginCatchUp(table: object): () => void {
    const series = (this.#series ??= { writes: new Map(), table: undefined })
    return () => void (series.table = table)
  }

  /**
   * Stores the writes of some or all entities.
   * @returns false if the table needs a full catch-up
   */
  async store(
    table: object,
    paths: readonly string[] | undefined,
    put: (writes: readonly EntityWrite[]) => Promise<boolean>,
  ): Promise<boolean> {
    if (this.#series?.table !== table) return false
    const { writes } = this.#series
    const needed = paths?.flatMap((path) => writes.get(path) ?? []) ?? [...writes.values()]
    if (needed.length > 0 && !(await put(needed))) return false
    for (const write of needed) if (writes.get(write.path) === write) writes.delete(write.path)
    return true
  }
}
