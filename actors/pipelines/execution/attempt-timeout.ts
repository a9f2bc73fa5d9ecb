// The timeout of one attempt, which can pause while the task waits for a rate limit.
import { Fault } from 'troupe'

export class AttemptTimeout implements Disposable {
  readonly #controller = new AbortController()
  readonly signal: AbortSignal = this.#controller.signal
  readonly #timeoutMs: number
  #usedMs = 0
  #running: { readonly timer: NodeJS.Timeout; readonly sinceMs: number } | undefined

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs
    this.resume()
  }

  resume(): void {
    this.#running ??= {
      timer: setTimeout(() => this.#expire(), Math.max(0, this.#timeoutMs - this.#usedMs)),
      sinceMs: performance.now(),
    }
  }

  pause(): void {
    if (this.#running === undefined) return
    clearTimeout(this.#running.timer)
    this.#usedMs += performance.now() - this.#running.sinceMs
    this.#running = undefined
  }

  [Symbol.dispose](): void {
    this.pause()
  }

  #expire(): void {
    const timeoutMs = this.#timeoutMs
    this.#controller.abort(
      new Fault('task-expired', `The task timed out after ${timeoutMs} ms`, { hint: 'Raise its timeoutMs.' }),
    )
  }
}
