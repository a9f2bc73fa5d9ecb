// A FIFO lock that serializes access to the index.
import { Mutex } from '../../../runtime/base/mutex.ts'
import { Fault } from '../../../runtime/faults/fault.ts'

export class IndexLock {
  /** A task failed on index damage that was not repaired. */
  hasFoundDamage = false
  readonly #mutex = new Mutex()
  #refusal: (() => Error) | undefined = undefined

  /** Runs a task after all earlier ones have settled. */
  run<T>(task: () => Promise<T>): Promise<T> {
    if (this.#refusal !== undefined) return Promise.reject(this.#refusal())
    return this.watch(this.#mutex.run(task))
  }

  /** Notes index damage that makes a task fail. */
  watch<T>(result: Promise<T>): Promise<T> {
    result.catch((error: unknown) => {
      if (Fault.is(error) && error.code === 'index-damaged') this.hasFoundDamage = true
    })
    return result
  }

  /** Runs a final task and rejects later ones. */
  close(task: () => Promise<void>, refusal: () => Error): Promise<void> {
    const result = this.run(task)
    this.#refusal = refusal
    return result
  }
}
