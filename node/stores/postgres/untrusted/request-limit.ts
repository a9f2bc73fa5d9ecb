// Limits the concurrent requests of each caller.

export class RequestLimit {
  readonly #max: number
  readonly #running = new Map<string, number>()

  constructor(max: number) {
    this.#max = max
  }

  /** Returns a slot to dispose of after the request, or undefined at the limit. */
  acquire(caller: string): Disposable | undefined {
    const running = this.#running.get(caller) ?? 0
    if (running >= this.#max) return undefined
    this.#running.set(caller, running + 1)
    return { [Symbol.dispose]: () => this.#release(caller) }
  }

  #release(caller: string): void {
    const left = (this.#running.get(caller) ?? 1) - 1
    if (left === 0) this.#running.delete(caller)
    else this.#running.set(caller, left)
  }
}
