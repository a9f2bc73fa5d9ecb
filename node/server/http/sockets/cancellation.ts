// Cancels one request of a WebSocket. An AbortSignal with a listener costs several microseconds, and few asks are cancelled.
import type { CancelSignal } from '../../../../runtime/contracts/cancel-signal.ts'

/** It is a signal itself, for the one listener of an ask. Other requests use `signal`, which Node.js creates on demand. */
export class Cancellation extends AbortController implements CancelSignal {
  aborted = false
  #listener: (() => void) | undefined = undefined

  addEventListener(_: 'abort', listener: () => void): void {
    this.#listener = listener
  }

  removeEventListener(): void {
    this.#listener = undefined
  }

  throwIfAborted(): void {
    if (this.aborted) this.signal.throwIfAborted()
  }

  override abort(reason?: unknown): void {
    if (this.aborted) return
    this.aborted = true
    super.abort(reason)
    this.#listener?.()
  }
}
