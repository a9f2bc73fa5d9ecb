// The user for whom a request was made, or who has given a join code. All attempts share it, so none runs as anybody else.

/** A client's login at one moment. */
export interface Login {
  /** Undefined for a guest, and until the server has named the user. */
  readonly caller: string | undefined
  readonly token: string | undefined
}

/** The cookies that a page has announced with `reconnect`, before any connection has used them. */
export interface UnusedCookies {
  isReplaced: boolean
}

export class Author {
  readonly #cookies: UnusedCookies | undefined
  #caller: string | undefined
  /** Stands for the user until the server has named them. */
  #token: string | undefined

  constructor({ caller, token }: Login, cookies?: UnusedCookies) {
    this.#cookies = cookies
    this.#caller = caller
    this.#token = token
  }

  /** The fields of a frame that is sent with this token. What a guest has begun continues as the first user. */
  claim(token: string | undefined): { readonly as: string | null; readonly madeWith?: string | null } {
    this.#token ??= token
    if (this.#caller !== undefined) return { as: this.#caller }
    if (this.#cookies?.isReplaced === true) return { as: null, madeWith: null }
    // Nobody has an empty name, so a server that ignores `madeWith` refuses the frame.
    return this.#token === undefined || this.#token === token
      ? { as: null }
      : { as: '', madeWith: this.#token }
  }

  identified({ caller, token }: Login): void {
    if (token === this.#token) this.#caller ??= caller
  }

  /** Lets it continue with another token, as after the server has refused this token. */
  forgetToken(token: string | undefined): void {
    if (token === this.#token) this.#token = undefined
  }
}
