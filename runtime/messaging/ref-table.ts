// Finds the one ref of a path while no running cell holds it. An entry ends when nothing uses its ref any more.

/** Smaller tables are not worth a sweep. */
const firstSweepSize = 1_024

export class RefTable<T extends object> {
  readonly #byPath = new Map<string, WeakRef<T>>()
  #sweepSize = firstSweepSize

  get isEmpty(): boolean {
    return this.#byPath.size === 0
  }

  get(path: string): T | undefined {
    return this.#byPath.get(path)?.deref()
  }

  /** Does nothing if the path has a ref. */
  add(path: string, ref: T): void {
    if (this.get(path) !== undefined) return
    this.#byPath.set(path, new WeakRef(ref))
    if (this.#byPath.size < this.#sweepSize) return
    for (const [other, weak] of this.#byPath) if (weak.deref() === undefined) this.#byPath.delete(other)
    this.#sweepSize = Math.max(firstSweepSize, 2 * this.#byPath.size)
  }
}
