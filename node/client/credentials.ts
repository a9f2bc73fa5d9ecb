// The token that a client sends: a fixed one, a callback's, or that of a login.

/**
 * Called for each connection, and with `isRefused` when the server no longer accepts the last token. Return a fresh
 * token then. Watches and feeds continue, and the refused request is sent once more.
 */
export type TokenCallback = (reason: {
  readonly isRefused: boolean
}) => string | undefined | Promise<string | undefined>

export class Credentials {
  token: string | undefined
  /** No token was ever given, so the page's cookies say who the caller is. */
  usesCookies: boolean
  #callback: TokenCallback | undefined
  #refreshing: Promise<void> | undefined

  constructor(given: string | TokenCallback | undefined) {
    this.usesCookies = given === undefined
    if (typeof given === 'function') this.#callback = given
    else this.token = given
  }

  /** Undefined with a callback, whose last token may have expired long ago. */
  get fixedToken(): string | undefined {
    return this.#callback === undefined ? this.token : undefined
  }

  /** A login or logout replaces the callback. */
  replace(token: string | undefined): void {
    this.token = token
    this.usesCookies = false
    this.#callback = undefined
  }

  /** Concurrent calls share one call of the callback. Undefined if there is none. */
  refresh(isRefused: boolean): Promise<void> | undefined {
    const callback = this.#callback
    if (callback === undefined) return undefined
    this.#refreshing ??= (async () => await callback({ isRefused }))()
      .then((token) => {
        if (this.#callback === callback) this.token = token
      })
      .finally(() => (this.#refreshing = undefined))
    return this.#refreshing
  }
}
