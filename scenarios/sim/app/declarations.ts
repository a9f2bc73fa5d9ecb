// Lets a call that an actor makes while its node starts wait for the service that `setup` is going to declare.

export class Declarations {
  /** Whether `setup` has ended. */
  areComplete = false
  /** Resolves once a call has begun to wait. The start of its node must then not hold up `setup`. */
  readonly #blocked = Promise.withResolvers<void>()
  #changed = Promise.withResolvers<void>()

  get blocked(): Promise<void> {
    return this.#blocked.promise
  }

  changed(): void {
    this.#changed.resolve()
    this.#changed = Promise.withResolvers()
  }

  complete(): void {
    this.areComplete = true
    this.changed()
  }

  /** Resolves once the service is declared, or `setup` has ended without it. */
  async until(isDeclared: () => boolean): Promise<void> {
    while (!isDeclared() && !this.areComplete) {
      this.#blocked.resolve()
      await this.#changed.promise
    }
  }
}
