// Selects the k smallest names without sorting all of them.

export class TopK {
  readonly #most: number
  #names: Set<string>
  /** Names after this one cannot be in the result. */
  #last: string | undefined = undefined

  constructor(most: number, names: Iterable<string>) {
    this.#most = most
    this.#names = new Set(names)
    if (this.#names.size >= most) this.list()
  }

  isCandidate(name: string): boolean {
    return this.#last === undefined || name <= this.#last
  }

  add(name: string): void {
    this.#names.add(name)
    // Amortize sorting over k insertions.
    if (this.#names.size > 2 * this.#most) this.#names = new Set(this.list())
  }

  list(): string[] {
    const names = [...this.#names].toSorted().slice(0, this.#most)
    if (names.length === this.#most) this.#last = names.at(-1)
    return names
  }
}
