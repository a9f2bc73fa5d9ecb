// Lets the callers of equal queries share a read.
//
// A read that is already running may have missed a write that was acknowledged before a later call. Later callers therefore
// share the next read, which starts when the running one ends. A burst costs two reads, and the second is often cached.

export class SharedReads<Result> {
  /** For each running read, the callers that wait for the next one. */
  readonly #running = new Map<
    string,
    { next?: { read: () => Promise<Result> } & PromiseWithResolvers<Result> }
  >()

  /** @param read must include the check for new writes; `hasWaited` tells it that it also serves later callers */
  run(key: string, read: (hasWaited: boolean) => Promise<Result>): Promise<Result> {
    const running = this.#running.get(key)
    if (running === undefined) return this.#start(key, () => read(false))
    running.next ??= { read: () => read(true), ...Promise.withResolvers<Result>() }
    return running.next.promise
  }

  async #start(key: string, read: () => Promise<Result>): Promise<Result> {
    this.#running.set(key, {})
    try {
      return await read()
    } finally {
      const { next } = this.#running.get(key) ?? {}
      if (next === undefined) this.#running.delete(key)
      else next.resolve(this.#start(key, next.read))
    }
  }
}
