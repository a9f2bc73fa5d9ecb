// Indexes live, named actors by path.

/** Anonymous actors are not in it: a map entry would cost them most of their spawn time. */
export class Registry<T> {
  readonly #byPath = new Map<string, T>()

  get count(): number {
    return this.#byPath.size
  }

  get(path: string): T | undefined {
    return this.#byPath.get(path)
  }

  has(path: string): boolean {
    return this.#byPath.has(path)
  }

  set(path: string, entry: T): void {
    this.#byPath.set(path, entry)
  }

  delete(path: string): void {
    this.#byPath.delete(path)
  }

  /** Up to `max` paths with the prefix, unordered. */
  startingWith(prefix: string, max: number): string[] {
    const found: string[] = []
    for (const path of this.#byPath.keys()) {
      if (path.startsWith(prefix)) found.push(path)
      if (found.length === max) break
    }
    return found
  }
}
