// Notices that the page has signed in. A WebSocket keeps the cookies with which it connected, and scripts cannot read
// them, so only an HTTP request shows whether a new connection would have a user.
import type { Alarm } from '../../runtime/contracts/clock.ts'

const pollMs = 2_500

interface CookieLoginDeps {
  /** Whether the page's current cookies belong to a user. Never rejects. */
  isSignedIn(): Promise<boolean>
  /** Does nothing if that would interrupt a request. */
  tryReconnect(): void
  schedule(run: () => void, delayMs: number): Alarm
}

export class CookieLogin {
  readonly #deps: CookieLoginDeps
  readonly #waiting = new Set<object>()
  #checking: Promise<void> | undefined
  #nextPoll: Alarm | undefined

  constructor(deps: CookieLoginDeps) {
    this.#deps = deps
  }

  /** Reconnects if the page has signed in. Concurrent calls share one request. */
  check(): Promise<void> {
    this.#checking ??= this.#deps.isSignedIn().then((isSignedIn) => {
      this.#checking = undefined
      if (isSignedIn) this.#deps.tryReconnect()
    })
    return this.#checking
  }

  /** Checks periodically, until all who called this have cancelled. */
  poll(): Alarm {
    const waiter = {}
    if (this.#waiting.size === 0) this.#poll()
    this.#waiting.add(waiter)
    return {
      cancel: () => {
        if (this.#waiting.delete(waiter) && this.#waiting.size === 0) this.#nextPoll?.cancel()
      },
    }
  }

  #poll(): void {
    this.#nextPoll = this.#deps.schedule(() => this.#poll(), pollMs)
    void this.check()
  }
}
