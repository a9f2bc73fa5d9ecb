// The last reading from each node. Pods get new names with each release, so a name that has gone silent is dropped.

const keptMs = 86_400_000

export class LastReadings<T> {
  readonly #entries = new Map<string, { readonly reading: T; readonly atMs: number }>()
  #latestMs = 0

  get(source: string): T | undefined {
    return this.#entries.get(source)?.reading
  }

  all(): T[] {
    return Array.from(this.#entries.values(), ({ reading }) => reading)
  }

  set(source: string, reading: T, atMs: number): void {
    this.#entries.set(source, { reading, atMs })
    this.#latestMs = atMs
  }

  /** Call after a whole round of readings, so that a long pause between two rounds drops no live node. */
  dropSilent(): void {
    for (const [source, { atMs }] of this.#entries)
      if (atMs < this.#latestMs - keptMs) this.#entries.delete(source)
  }
}
