// The result of a write that was refused before it reached the journal.
import type { Fault } from '../../faults/fault.ts'

/** A rejected promise that records whether the caller handled it, and never causes an unhandled rejection. */
export class RefusedWrite extends Promise<void> {
  static override get [Symbol.species](): PromiseConstructor {
    return Promise
  }

  readonly fault: Fault
  isObserved = false

  constructor(fault: Fault) {
    super((_resolve, reject) => reject(fault))
    this.fault = fault
    void super.then(undefined, () => undefined)
  }

  // `await`, `catch` and `Promise.all` all call this on a subclass.
  // oxlint-disable-next-line no-thenable
  override then<A = void, B = never>(
    onFulfilled?: ((value: void) => A | PromiseLike<A>) | null,
    onRejected?: ((reason: unknown) => B | PromiseLike<B>) | null,
  ): Promise<A | B> {
    this.isObserved = true
    return super.then(onFulfilled, onRejected)
  }
}
