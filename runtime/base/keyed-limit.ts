// Limits the concurrent requests or connections of each key, such as a peer or an address.

export class KeyedLimit {
  readonly #max: number
  readonly #running = new Map<string, number>()

  constructor(max: number) {
    this.#max = max
  }

  /** Returns a slot to dispose of after use, or undefined at the limit. */
  acquire(key: string): Disposable | undefined {
    const running = this.#running.get(key) ?? 0
    if (running >= this.#max) return undefined
    this.#running.set(key, running + 1)
    return { [Symbol.dispose]: () => this.#release(key) }
  }

  #release(key: string): void {
    const left = (this.#running.get(key) ?? 1) - 1
    if (left === 0) this.#running.delete(key)
    else this.#running.set(key, left)
  }
}
