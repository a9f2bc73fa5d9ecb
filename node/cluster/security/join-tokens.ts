// Lets the apps of a running node issue join tokens and find out which peer used one.
import { writeToken } from '../../trust/join/join-token.ts'
import { TokenStore } from '../../trust/join/token-store.ts'
import { noAuthority, readAuthority } from '../../trust/trust.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { TokenRequest } from '../../trust/join/token-store.ts'
import type { TrustFolder } from '../../trust/trust-folder.ts'

export interface IssuedJoinToken {
  readonly id: string
  /** The secret for `troupe cluster join`. */
  readonly token: string
  readonly expiresAtMs: number
}

export class JoinTokens {
  readonly #folder: TrustFolder
  readonly #clock: Clock
  readonly #addresses: () => readonly string[]

  constructor(folder: TrustFolder, clock: Clock, addresses: () => readonly string[]) {
    this.#folder = folder
    this.#clock = clock
    this.#addresses = addresses
  }

  /** Like `troupe cluster token`. @throws {Fault} `authority-missing` `life-invalid` `tokens-full` */
  async create({ kind, lifeMs }: Pick<TokenRequest, 'kind' | 'lifeMs'>): Promise<IssuedJoinToken> {
    const authority = await readAuthority(this.#folder)
    if (authority === undefined) throw noAuthority(this.#folder.path)
    const request = { kind, lifeMs, addresses: this.#addresses(), fingerprint: authority.fingerprint }
    const token = await new TokenStore(this.#folder).make(request, this.#clock.wall())
    return { id: token.id, token: writeToken(token), expiresAtMs: token.endsMs }
  }

  /** The peer that joined with a token of this node. It is known at least until the token expires. */
  usedBy(id: string): Promise<string | undefined> {
    return new TokenStore(this.#folder).spentBy(id)
  }
}
