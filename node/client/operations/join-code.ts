// Keeps a seat's join code for the user who has given it.
//
// After a change of login, a client does not know yet whether its user is the same. So it offers the code in its owner's
// name. The server refuses that for anybody else before the room sees it, and the client then joins without the code.
import type { Fault } from '../../../runtime/faults/fault.ts'
import type { Author } from './author.ts'

export class JoinCode {
  readonly #secret: string
  readonly #owner: Author
  /** `unconfirmed`: the login has changed · `foreign`: it is not the owner's. */
  #phase: 'owned' | 'unconfirmed' | 'foreign' = 'owned'

  constructor(secret: string, owner: Author) {
    this.#secret = secret
    this.#owner = owner
  }

  get secret(): string | undefined {
    return this.#phase === 'foreign' ? undefined : this.#secret
  }

  get author(): Author | undefined {
    return this.#phase === 'foreign' ? undefined : this.#owner
  }

  loginChanged(): void {
    this.#phase = 'unconfirmed'
  }

  accepted(): void {
    if (this.#phase === 'unconfirmed') this.#phase = 'owned'
  }

  /** Returns whether to join again, without the code. */
  withdrawAfter({ code }: Fault): boolean {
    if (this.#phase === 'foreign') return false
    const isForeign = code === 'caller-changed' || (code === 'auth-required' && this.#phase === 'unconfirmed')
    if (isForeign) this.#phase = 'foreign'
    return isForeign
  }
}
