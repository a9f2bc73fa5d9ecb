// Lets callers wait until the local replica has applied a council log index.
import type { Council } from '../../../runtime/cluster/council/council.ts'

export class AppliedIndex {
  readonly #council: () => Council
  /** Unsorted, because there are few concurrent waiters. */
  readonly #waiting: { readonly index: number; readonly run: () => void }[] = []
  #catchingUp: ((isKnown: boolean) => void)[] | undefined = undefined

  constructor(council: () => Council) {
    this.#council = council
  }

  /** Notifies waiters that the log is applied up to `index`. */
  reached(index: number): void {
    if (this.#waiting.length === 0) return
    const due = this.#waiting.filter((one) => one.index <= index)
    if (due.length === 0) return
    this.#waiting.splice(0, this.#waiting.length, ...this.#waiting.filter((one) => one.index > index))
    for (const { run } of due) run()
  }

  /** Calls `run` once `index` is applied, synchronously if it already is. @returns a cancel function */
  when(index: number, run: () => void): () => void {
    const waiting = { index, run }
    if (this.#council().applied >= index) run()
    else {
      this.#waiting.push(waiting)
      this.#council().prefetch?.()
    }
    return () => {
      const at = this.#waiting.indexOf(waiting)
      if (at >= 0) this.#waiting.splice(at, 1)
    }
  }

  /**
   * Read barrier: calls `run(true)` once everything committed before the call is applied, or `run(false)` if the
   * read fails. Concurrent callers share one read.
   */
  catchUp(run: (isKnown: boolean) => void): void {
    if (this.#catchingUp !== undefined) {
      // The in-flight read started before this call, so it cannot serve it.
      this.#catchingUp.push(run)
      return
    }
    const next: ((isKnown: boolean) => void)[] = []
    this.#catchingUp = next
    const answer = (isKnown: boolean): void => {
      this.#catchingUp = undefined
      run(isKnown)
      const [first, ...others] = next
      if (first === undefined) return
      this.catchUp((isNextKnown) => {
        first(isNextKnown)
        for (const other of others) other(isNextKnown)
      })
    }
    void this.#council()
      .read()
      .then(
        () => true,
        () => false,
      )
      .then(answer)
  }
}
