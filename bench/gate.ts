// A reusable latch on which a repetition waits for its actors.

export class Gate {
  #waiting: PromiseWithResolvers<void> | undefined = undefined

  /** Resolves at the next `open`. Call it before the last message can be handled. */
  opened(): Promise<void> {
    this.#waiting ??= Promise.withResolvers()
    return this.#waiting.promise
  }

  open(): void {
    this.#waiting?.resolve()
    this.#waiting = undefined
  }
}
